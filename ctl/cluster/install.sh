#!/usr/bin/env bash
# Usage: install USER@HOST    over SSH, as root or as a user with passwordless sudo
#        install --local      on this host, as root
#
# Copies this folder's configuration to /etc/assent, and starts its servers. The Debian packages must be installed.
# It can be repeated, and replaces only the packages' sample files.
set -euo pipefail
umask 077
cd -- "$(dirname -- "$0")"

fail() { echo "install: $*" >&2; exit 1; }

# run_server PROGRAM DIRECTORY FLAG. The ASSENT_* variables of an admin's shell would override the server's configuration.
run_server() { (cd / && runuser -u "$1" -- env -i PATH="$PATH" "$1" --config "$2/$1.toml" "$3"); }

check_program() {
  local file target
  command -v "$1" >/dev/null && id "$1" &>/dev/null || fail "$1 or its user is missing; install its package first"
  for file in "$1.toml" "$1"/*; do
    target=/etc/assent/$file
    if [[ ! -e $target ]] || cmp -s "$file" "$target"; then continue; fi
    if [[ $file == "$1.toml" ]] && ! grep -qvE '^\s*(#|$)' "$target"; then continue; fi
    fail "$target has other content; check that this is the right host, and make later changes in /etc/assent"
  done
}

# copy_files PROGRAM DIRECTORY
copy_files() {
  install -d -m 750 -g "$1" "$2/$1"
  install -m 640 -g "$1" "$1"/* "$2/$1"
  install -m 640 -g "$1" "$1.toml" "$2"
}

# Checks a copy, so that an invalid configuration is not installed.
check_config() (
  copy=$(mktemp -d)
  trap 'rm -rf "$copy"' EXIT
  chmod 711 "$copy"
  copy_files "$1" "$copy"
  sed -i "s|/etc/assent/$1/|$copy/$1/|" "$copy/$1.toml"
  run_server "$1" "$copy" --check-config
)

has_log() { [[ -e $(sed -nE "s/^\s*data_dir\s*=\s*[\"']([^\"']*).*/\1/p" assentd.toml)/node ]]; }

install_here() {
  local program programs=() is_new=''
  ((EUID == 0)) || fail "run it as root"
  for program in assentd assent-agent; do
    [[ -e $program.toml ]] || continue
    check_program "$program"
    check_config "$program"
    programs+=("$program")
  done
  if [[ -e assentd.toml ]] && ! has_log; then
    # A node that lost its log has forgotten its votes, and could elect a leader that lacks decisions.
    [[ -e bootstrap ]] || fail "this coordinator was bootstrapped before, and its data is missing;" \
      "replace it with a new node_id, as in docs/operations/cluster.md"
    is_new=yes
  fi
  for program in "${programs[@]}"; do copy_files "$program" /etc/assent; done
  [[ -z $is_new ]] || run_server assentd /etc/assent --bootstrap
}

# The permission to bootstrap is withdrawn before the coordinator can cast its first vote.
install_and_start() {
  "$1" --prepare
  rm -f bootstrap
  "$1" --start
}

step_here() { bash install "$1"; }

# shellcheck disable=SC2029  # The step is expanded on this side.
step_over_ssh() {
  local host=${destination#*@}
  [[ ! -d ../$host || ../$host -ef . ]] || fail "this is the folder of ${PWD##*/}; run the install script of $host instead"
  tar -c . | ssh -- "$destination" 'set -e; folder=$(mktemp -d); trap "rm -rf \"\$folder\"" EXIT
    tar -x --no-same-owner --no-overwrite-dir -C "$folder"
    $([ "$(id -u)" = 0 ] || echo sudo -n) bash "$folder/install"' "$1"
}

case $#:${1:-} in
  1:--prepare) install_here ;;
  1:--start) for file in assentd assent-agent; do [[ ! -e $file.toml ]] || systemctl enable --now "$file"; done ;;
  1:--local) install_and_start step_here ;;
  1:[!-]*) destination=$1; install_and_start step_over_ssh ;;
  *) echo "usage: $0 USER@HOST | --local" >&2; exit 2 ;;
esac
