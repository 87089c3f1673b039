#!/bin/sh
# Installs Debian packages without their manuals and translations, and leaves none of apt's caches in the layer.
set -eu
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
  -o 'Dpkg::Options::=--path-exclude=/usr/share/doc/*.gz' -o 'Dpkg::Options::=--path-exclude=/usr/share/man/*.gz' \
  -o 'Dpkg::Options::=--path-exclude=/usr/share/locale/*.mo' "$@"
apt-get clean
rm -rf /var/lib/apt/lists/* /var/cache/debconf/*-old /var/lib/dpkg/*-old
