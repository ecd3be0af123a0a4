#!/usr/bin/env bash
# Runs a private PostgreSQL cluster in a directory, independent of any other on the machine. The cluster listens only on
# a Unix socket, which only its owner and root can open.
#
#   postgres.sh start DIR  creates the cluster if there is none, starts it unless it is running, and
#                          prints its connection string
#   postgres.sh stop DIR   stops it (`restart` and `kill` exist for crash tests)
set -euo pipefail

usage="usage: postgres.sh start|stop|restart|kill DIR"
verb="${1:?$usage}" dir="${2:?$usage}"

fail() {
  printf 'postgres: %s\n' "$@" >&2
  exit 1
}

bin="$(compgen -G '/usr/lib/postgresql/*/bin' | sort -V | tail -1)" || true
[ -n "$bin" ] || bin="$(pg_config --bindir 2>/dev/null)" ||
  fail "PostgreSQL is not installed: apt-get install postgresql"

# PostgreSQL refuses to run as root, so root runs it as the user that Debian creates for it.
as_owner() {
  if [ "$(id -u)" -eq 0 ]; then runuser -u postgres -- "$@"; else "$@"; fi
}

ctl() {
  # Change to /, because the cluster's owner may have no access to the current directory.
  (cd / && as_owner "$bin/pg_ctl" --pgdata "$dir/data" --silent "$@" >/dev/null)
}

start() {
  if [ ! -e "$dir/data/PG_VERSION" ]; then
    mkdir -p "$dir"
    [ "$(id -u)" -ne 0 ] || chown postgres "$dir"
    chmod 700 "$dir"
    (cd / && as_owner "$bin/initdb" --pgdata "$dir/data" --username precinto --auth trust \
      --encoding UTF8 --locale C >/dev/null)
    cat >>"$dir/data/postgresql.conf" <<CONF
listen_addresses = ''
unix_socket_directories = '$dir'
CONF
  fi
  ctl status || ctl --log "$dir/postgres.log" --wait start ||
    fail "the server failed to start: see $dir/postgres.log"
  printf 'postgresql:///postgres?host=%s&user=precinto\n' "$dir"
}

dir="$(realpath -m "$dir")"
# The path of a socket has at most 107 bytes.
[ "${#dir}" -le 88 ] || fail "the path of $dir is too long for a socket"
case "$verb" in
start) start ;;
stop) ctl --mode fast --wait stop ;;
restart) ctl --mode fast --wait --log "$dir/postgres.log" restart ;;
kill) ctl --mode immediate --wait stop ;;
*) fail "$usage" ;;
esac
