#!/usr/bin/env bash
# packages.sh [all]: builds the release for this machine twice, or for all platforms, and checks its files.
cd "$(dirname "$0")/.." || exit
. ci/expect.sh

arch=$(go env GOARCH)
flags=(-version 1.2.3-rc.1)
[ "${1-}" = all ] || flags+=(-platforms "linux/$arch")
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
name=parley_1.2.3-rc.1_linux_$arch
files=$tmp/one/$name

echo "two builds have the same bytes"
release "$tmp/one" "${flags[@]}"
(umask 077 && TZ=Asia/Tokyo release "$tmp/two" "${flags[@]}")
(cd "$tmp/one" && sha256sum --check --quiet ../two/SHA256SUMS)

echo "the README's first steps work without Go"
tar -xf "$files.tar.gz" -C "$tmp"
mkdir "$tmp/path" "$tmp/home"
ln -s "$(command -v mkdir)" "$(command -v cp)" "$tmp/path"
steps=$(block "$tmp/$name/README.md")
commit=$(TZ=UTC git log -1 --abbrev=12 --date=short-local --format='%h, %cd')
prints "^parley 1.2.3-rc.1 \($commit\)" env -i -C "$tmp/$name" HOME="$tmp/home" PATH="$tmp/path" \
	/bin/sh -ec "$steps; cd; parley course new chat --lang python"
test -f "$tmp/home/chat/project.toml"

echo "each command has a manual, and each module a licence and an entry in the SBOM"
sed -n 's/^## //p' docs/reference/commands.md | while read -r command; do
	prints '^.SH USAGE' cat "$tmp/$name/man/man1/${command// /-}.1"
done
prints '^ +--spam-rate int' man -l "$tmp/$name/man/man1/parley-serve.1"
go version -m "$tmp/$name/parley" | awk '$1 == "dep" {print $2 "@" $3}' | while read -r module; do
	grep -qF "==== $module/" "$tmp/$name/THIRD-PARTY-LICENSES"
	grep -qF "pkg:golang/$module" "$files.cdx.json"
done

echo "deb and rpm"
lintian --allow-root --fail-on error,warning "$tmp"/one/*.deb
query() { rpm --dbpath "$tmp/rpmdb" -qp "$files.rpm" "$@"; }
prints '^parley-1.2.3~rc.1-1' query
prints '^/etc/parley/parley.toml$' query --configfiles
prints '^-rwxr-xr-x .* /usr/bin/parley$' query --list -v

echo "the units"
units=$tmp/$name/systemd
prints '^history = "/var/lib/parley/' cat "$units/parley.toml"
sed -i "s|/usr/bin/parley|$tmp/$name/parley|" "$units/parley.service"
prints '^$' sh -c "systemd-analyze verify --man=no $units/parley.s* 2>&1" # warnings do not change its exit code
systemd-analyze security --offline=yes --threshold=20 "$units/parley.service" | tail -n 1

echo "the image"
mkdir "$tmp/layout"
tar -xf "$files.oci.tar" -C "$tmp/layout"
umoci unpack --rootless --image "$tmp/layout:parley:1.2.3-rc.1" "$tmp/image"
cmp "$tmp/image/rootfs/parley" "$tmp/$name/parley"
prints '"uid": 65534' cat "$tmp/image/config.json"

[ "${1-}" = all ] || exit 0
echo "each archive has the program for its platform"
for platform in {linux,darwin,windows}_{amd64,arm64}; do
	name=parley_1.2.3-rc.1_$platform
	case $platform in
	windows*) python3 -m zipfile -e "$tmp/one/$name.zip" "$tmp" ;;
	*) tar -xf "$tmp/one/$name.tar.gz" -C "$tmp" ;;
	esac
	prints "GOOS=${platform%_*}" go version -m "$tmp/$name"/parley*
	prints "GOARCH=${platform#*_}" go version -m "$tmp/$name"/parley*
	echo "$name:" $(ls "$tmp/$name")
done
