#!/usr/bin/env bash
# The base of the image: the smallest system of the same release as this machine, so that it has
# the libraries that the program was built with. No registry of images is needed.
#
#   base.sh path   says where it is kept
#   base.sh make   makes it anew with debootstrap, as root; MIRROR may name the source of its packages
set -euo pipefail
suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
base=${QUORATE_CACHE:-$HOME/.cache/quorate}/base-$suite-$(cksum <"${BASH_SOURCE[0]}" | cut -d' ' -f1).tar
case ${1:-} in
path) echo "$base" && exit ;;
make) ;;
*) echo "usage: base.sh path|make" >&2 && exit 2 ;;
esac

mkdir -p "${base%/*}"
as_root=()
[[ $(id -u) -eq 0 ]] || as_root=(sudo)
# What debootstrap mounts ends with this namespace, also after a failure.
"${as_root[@]}" unshare --mount bash -euo pipefail -s "$suite" "${MIRROR:-}" >"$base.new" <<'END'
root=$(mktemp -d)
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"
debootstrap --variant=minbase --include=ca-certificates,curl,libstdc++6 "$1" "$root" $2 >&2
chroot "$root" groupadd --gid 10001 quorate
chroot "$root" useradd --uid 10001 --gid 10001 --home-dir /var/lib/quorate --shell /usr/sbin/nologin quorate
install --directory --owner=10001 --group=10001 --mode=0700 "$root/var/lib/quorate"
cd "$root"
rm -rf var/cache/apt/archives/*.deb var/lib/apt/lists/* usr/share/{locale,man,info} etc/{hostname,resolv.conf}
find usr/share/doc -type f -not -name copyright -delete
find . -xdev -type f -perm /6000 -exec chmod ug-s {} +
tar --create --numeric-owner --one-file-system --exclude='./dev/*' .
END
mv "$base.new" "$base"
