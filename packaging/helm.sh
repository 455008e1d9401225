#!/usr/bin/env bash
# Runs Helm with these arguments. With --fetch alone it gets Helm instead, unless it is there.
set -euo pipefail
version=3.19.0
home=${QUORATE_CACHE:-$HOME/.cache/quorate}/helm-$version
PATH=$home/bin:$PATH
[[ ${1:-} == --fetch ]] || exec helm "$@"
# A built one saves minutes.
command -v helm >/dev/null ||
    micromamba create --yes --quiet --prefix "$home" --channel conda-forge "kubernetes-helm=$version" 2>/dev/null ||
    GOBIN=$home/bin go install "helm.sh/helm/v3/cmd/helm@v$version"
