#!/usr/bin/env bash
# install.sh [ROOT]: boots a new Debian without Go or a network, and installs, upgrades and purges parley there.
# It needs root. With ROOT, it uses a copy of that folder instead of running debootstrap.
cd "$(dirname "$0")/.." || exit
. ci/expect.sh

hash debootstrap systemd-nspawn 2>/dev/null || apt-get -qq -y --no-install-recommends install debootstrap systemd-container
tmp=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null && wait; rm -rf --one-file-system "$tmp"' EXIT
root=$tmp/root arch=$(go env GOARCH)
if [ $# = 1 ]; then
	cp -a "$1" "$root"
else
	debootstrap --variant=minbase --include=systemd,dbus bookworm "$root" >/dev/null
fi
old=parley_1.0.0_linux_$arch new=parley_1.0.1_linux_$arch
release "$root/srv" -version 1.0.0 -platforms "linux/$arch"
release "$root/srv" -version 1.0.1 -platforms "linux/$arch"

systemd-nspawn --quiet --boot --register=no --keep-unit --private-network --console=read-only --directory "$root" >/dev/null &
soon pgrep -P $! -x systemd
init=$(pgrep -P $! -x systemd)
inside() { nsenter --target "$init" --all env -i PATH=/usr/sbin:/usr/bin "$@"; }
network=(nsenter --target "$init" --net) # runs a program of this machine
state() { inside systemctl show --value --property "$1" parley; }
chats() { prints '^msgok' "${network[@]}" nc -N -w 60 127.0.0.1 "$1" <<<"msg hello"; }
configure() { sed -i -E "s|^#?$1 = .*|$1 = $2|" "$root/etc/parley/parley.toml"; }
soon inside systemctl is-active multi-user.target

echo "install"
inside dpkg --install "/srv/$old.deb"
prints '^inactive' state ActiveState
inside systemctl enable --now parley
chats 1300

echo "reload and ban"
configure spam-rate -1
prints 'failed' inside sh -c '! systemctl reload parley 2>&1'
configure spam-rate 0
inside systemctl reload parley
inside parley admin ban 127.0.0.9 --reason flooding

echo "upgrade while 50 clients talk"
"${network[@]}" python3 ci/talk.py 50 nsenter --target "$init" --all dpkg --install "/srv/$new.deb"
prints '^parley 1.0.1 ' inside "/proc/$(state MainPID)/exe" version
prints '^spam-rate = 0' cat "$root/etc/parley/parley.toml"
prints '^cmderr banned.*flooding' "${network[@]}" nc -N -w 60 -s 127.0.0.9 127.0.0.1 1300 </dev/null

echo "back up, wreck, restore"
store=/var/lib/parley/messages.db
inside parley history backup $store --to /srv/backup.db
inside parley history export $store >"$tmp/messages"
inside systemctl stop parley.socket parley
echo wrecked >"$root$store"
inside parley history restore $store --from /srv/backup.db
inside systemctl start parley
inside parley history export $store | cmp - "$tmp/messages"

echo "the watchdog replaces a frozen server"
prints '^0$' state NRestarts
inside systemctl kill --signal STOP parley
chats 1300
prints 'Watchdog timeout' inside journalctl --unit parley

echo "another address, with a port that needs root"
configure listen '"127.0.0.1:23"'
edits=$root/etc/systemd/system/parley.socket.d
mkdir "$edits"
printf '[Socket]\nListenStream=\nListenStream=127.0.0.1:23\n' >"$edits/override.conf"
inside systemctl daemon-reload
inside systemctl stop parley.socket parley
inside systemctl start parley
chats 23
rm -r "$edits"

echo "purge"
inside dpkg --purge parley
prints '^inactive' state ActiveState
prints '^$' find "$root/etc" "$root/usr" -name '*parley*'
test -s "$root$store"

echo "the service from the archive"
inside sh -ec "cd /srv; tar xf $new.tar.gz; cd $new; $(block docs/how-to/service.md)"
chats 1300
inside systemctl stop parley.socket parley

echo "the image, as its user"
mkdir "$tmp/layout"
tar -xf "$root/srv/$new.oci.tar" -C "$tmp/layout"
umoci unpack --image "$tmp/layout:parley:1.0.1" "$tmp/image"
image=("${network[@]}" chroot --userspec 65534:65534 "$tmp/image/rootfs" /parley)
PARLEY_ADMIN=:9130 "${image[@]}" serve --history /data/messages.db --log-level warn >/dev/null &
soon "${image[@]}" health
chats 1300
echo "all passed"
