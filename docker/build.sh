#!/usr/bin/env bash
# build.sh PROGRAM [TAG] builds the image around a program that is built already. `make image` calls it.
set -euo pipefail
program=${1:?usage: build.sh PROGRAM [TAG]} tag=${2:-quorate}
here=$(dirname "${BASH_SOURCE[0]}")
base=$("$here/base.sh" path)
[[ -f $base ]] || "$here/base.sh" make

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
cp "$here/Dockerfile" "$context/"
cp "$base" "$context/base.tar"
install --mode=0755 "$program" "$context/quorate"
docker build --quiet --tag "$tag" "$context"
