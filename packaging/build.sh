#!/usr/bin/env bash
# build.sh PROGRAM FOLDER packs a program that is built already as a .deb and as a tar. `make package` calls it.
# COMPRESSION is the level of gzip, from 1 to 9.
set -euo pipefail
usage='usage: build.sh PROGRAM FOLDER'
program=$(realpath "${1:?$usage}")
mkdir -p "${2:?$usage}"
out=$(realpath "$2")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
umask 022
version=$("$program" --version | cut -d' ' -f2) architecture=$(dpkg --print-architecture)
level=${COMPRESSION:-6} work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Both have the documents, and what these link to for operators.
add_documents() {
    mkdir -p "$1/docs" "$1/packaging"
    cp LICENSE README.md README.zh.md CHANGELOG.md "$1/"
    cp -r docs/{start,model,use,integrate,operate,reference,inside,zh} "$1/docs/"
    # Hints, alerts and configuration files of 0.1.0 name these pages.
    local old new
    while read -r old new; do
        echo "This page is now [$new.md]($new.md)." >"$1/docs/$old.md"
    done <<END
alerts operate/alerts
decisions model/decisions
directory use/directory
operators operate/set-up
security operate/secure
workers integrate/workers
END
    # The documents name the folder in packaging/. Configurations of operators may name this one.
    cp -r packaging/monitoring "$1/"
    cp -r packaging/{README.md,chart,monitoring,quorate.service,quorate.toml} "$1/packaging/"
}

# add_completion SHELL FILE
add_completion() {
    mkdir -p "${2%/*}"
    "$program" completions "$1" >"$2"
}

name=quorate-$version-linux-$architecture
install -D --mode=0755 "$program" "$work/$name/quorate"
add_documents "$work/$name"
add_completion bash "$work/$name/completions/quorate.bash"
add_completion zsh "$work/$name/completions/_quorate"
tar --create --use-compress-program "gzip -$level" --owner=0 --group=0 --directory "$work" --file "$out/$name.tar.gz" "$name"

deb=$work/deb
install -D --mode=0755 "$program" "$deb/usr/bin/quorate"
install -D --mode=0644 packaging/quorate.service "$deb/lib/systemd/system/quorate.service"
install -D --mode=0644 packaging/quorate.toml "$deb/etc/quorate/quorate.toml"
add_completion bash "$deb/usr/share/bash-completion/completions/quorate"
add_completion zsh "$deb/usr/share/zsh/vendor-completions/_quorate"
add_documents "$deb/usr/share/doc/quorate"
mv "$deb/usr/share/doc/quorate/"{LICENSE,copyright}
size=$(du --summarize --block-size=1K "$deb" | cut -f1)
install -D --mode=0755 --target-directory "$deb/DEBIAN" packaging/debian/{postinst,prerm}
install --mode=0644 packaging/debian/conffiles "$deb/DEBIAN/"
# The program contains the C++ runtime, unless CXX has named another compiler.
runtime=
[[ $(ldd "$program") != *libstdc++* ]] || runtime="libstdc++6 (>= $(${CXX:-c++} -dumpversion)), "
cat >"$deb/DEBIAN/control" <<END
Package: quorate
Version: $version
Architecture: $architecture
Maintainer: ${MAINTAINER:-The authors of Quorate}
Installed-Size: $size
Depends: libc6 (>= $(getconf GNU_LIBC_VERSION | cut -d' ' -f2)), ${runtime}libgcc-s1, libssl3, passwd
Recommends: ca-certificates
Section: database
Priority: optional
Description: replicated BPMN engine
 Quorate runs approvals and other processes. Three nodes form a cluster
 that loses nothing when one of them fails.
END
dpkg-deb --build --root-owner-group -Zgzip -z"$level" "$deb" "$out/quorate_${version}_$architecture.deb" >/dev/null

cd "$out"
sha256sum "$name.tar.gz" "quorate_${version}_$architecture.deb" | tee SHA256SUMS
