#!/usr/bin/env bash
# Runs castellan-resize. Images up to 0.4 lack it, which fails only an upgrade that is known to need it.
program=/opt/castellan/docker/castellan-resize
[ ! -e $program ] || exec $program "$@"
echo "castellan: this image cannot grow volumes. Set image.tag to 0.5.0 or later" >&2
[ -z "${RESIZE_NEEDED:-}" ]
