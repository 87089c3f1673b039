#!/bin/sh
# Installs Apache's client tools. A jar that the server has too becomes a link. Each name ends with the start of the jar's checksum.
set -eu
cd /opt/castellan
bin/castellan tools install --system
sha256sum lib/*.jar lib/resolver/*.jar | while read -r checksum jar; do
  for copy in tools/*-"$(printf %.12s "$checksum")".jar; do
    if cmp -s "$jar" "$copy"; then ln -sf "../$jar" "$copy"; fi
  done
done
