#!/usr/bin/env bash
# Usage: install [--replace] USER@HOST    over SSH, as root or as a user with passwordless sudo
#        install [--replace] --local      on this host, as root
#
# Copies this folder's configuration to /etc/assent, and starts or reloads its servers. The Debian packages must be installed.
# It can be repeated. A file that was changed on the host is kept; if the folder's file has changed too, it needs --replace.
set -euo pipefail
umask 077
cd -- "$(dirname -- "$0")"

fail() { echo "install: $*" >&2; exit 1; }

# run_server PROGRAM DIRECTORY FLAG. The ASSENT_* variables of an admin's shell would override the server's configuration.
run_server() { (cd / && runuser -u "$1" -- env -i PATH="$PATH" "$1" --config "$2/$1.toml" "$3"); }

# /etc/assent/PROGRAM/installed lists the checksums of the folder's files at the last installation.
# was_installed PROGRAM FILE COPY: whether COPY has the content that FILE had then.
was_installed() { grep -qsxF "$(sha256sum <"$3" | cut -d ' ' -f 1)  $2" "/etc/assent/$1/installed"; }

is_configured() { grep -qsvE '^\s*(#|$)' "/etc/assent/$1.toml"; }

# A configured host must have this server's certificate file, and trust one of its CAs.
check_host() {
  local key=("$1"/*.key)
  command -v "$1" >/dev/null && id "$1" &>/dev/null || fail "$1 or its user is missing; install its package first"
  is_configured "$1" || return 0
  # The first line of a certificate contains its random serial number.
  [[ -e /etc/assent/${key[0]} ]] && grep -qsxFf <(sed -n '/BEGIN CERTIFICATE/{n;p}' "$1/ca.pem") "/etc/assent/$1/ca.pem" && return
  fail "/etc/assent/$1.toml has other content, and belongs to another server or CA; check that this is the right host"
}

# The files that were changed only on the host, and stay as they are.
declare -A kept=()
# The files that may have been changed on both sides.
conflicts=()

compare_files() {
  local file target
  for file in "$1.toml" "$1"/*; do
    target=/etc/assent/$file
    if [[ ! -e $target ]] || cmp -s "$file" "$target" || was_installed "$1" "$file" "$target"; then continue; fi
    if [[ $file == "$1.toml" ]] && ! is_configured "$1"; then continue; fi
    if was_installed "$1" "$file" "$file"; then
      kept[$file]=1
      echo "install: keeping $target, which was changed on this host"
    else
      conflicts+=("$target")
    fi
  done
}

# copy_files PROGRAM DIRECTORY. A running server never reads part of a file.
copy_files() {
  local file source
  install -d -m 750 -g "$1" "$2/$1"
  for file in "$1"/* "$1.toml"; do
    source=${kept[$file]:+/etc/assent/}$file
    if [[ $2 == /etc/assent && -v kept[$file] ]]; then continue; fi
    install -m 640 -g "$1" "$source" "$2/$file.new"
    mv -f "$2/$file.new" "$2/$file"
  done
  sha256sum "$1.toml" "$1"/* >"$2/$1/installed"
}

# Checks a copy, so that an invalid configuration is not installed.
check_config() (
  copy=$(mktemp -d)
  trap 'rm -rf "$copy"' EXIT
  chmod 711 "$copy"
  [[ ! -d /etc/assent/$1 ]] || cp -a "/etc/assent/$1/." "$copy/$1"
  copy_files "$1" "$copy"
  sed -i "s|/etc/assent/$1/|$copy/$1/|" "$copy/$1.toml"
  run_server "$1" "$copy" --check-config
)

has_log() { [[ -e $(sed -nE "s/^\s*data_dir\s*=\s*[\"']([^\"']*).*/\1/p" "${kept[assentd.toml]:+/etc/assent/}assentd.toml")/node ]]; }

install_here() {
  local file program programs=() is_new=''
  ((EUID == 0)) || fail "run it as root"
  for program in assentd assent-agent; do
    [[ -e $program.toml ]] || continue
    check_host "$program"
    compare_files "$program"
    check_config "$program"
    programs+=("$program")
  done
  [[ -n $replace || ${#conflicts[@]} == 0 ]] || fail "${conflicts[*]} has other content, and may have been changed on" \
    "this host; copy any such change into this folder, and repeat with --replace"
  if [[ -e assentd.toml ]] && ! has_log; then
    # A node that lost its log has forgotten its votes, and could elect a leader that lacks decisions.
    [[ -e bootstrap && ! -e /etc/assent/assentd/started ]] || fail "this coordinator was bootstrapped before, and its data is missing;" \
      "replace it with a new node_id, as in docs/operations/cluster.md"
    is_new=yes
  fi
  for file in "${conflicts[@]}"; do cp -p --backup=numbered "$file" "$file.old"; done
  for program in "${programs[@]}"; do copy_files "$program" /etc/assent; done
  [[ -z $is_new ]] || run_server assentd /etc/assent --bootstrap
}

# The permission to bootstrap is withdrawn before the coordinator can cast its first vote.
install_and_start() {
  local file
  for file in */*.key; do
    [[ ! -e ../../certs/${file#*/} ]] || cmp -s "$file" "../../certs/${file#*/}" ||
      fail "${file%.key}.pem differs from the one in certs; run assentctl cluster update --apply first"
  done
  "$1" --prepare
  rm -f bootstrap
  "$1" --start
}

# The servers read new certificates and passwords by themselves.
start_here() {
  local program
  [[ ! -e assentd.toml ]] || touch /etc/assent/assentd/started  # A copy of this folder may still permit a bootstrap.
  for program in assentd assent-agent; do [[ ! -e $program.toml ]] || systemctl enable --now "$program"; done
  [[ ! -e assent-agent.toml ]] || systemctl reload assent-agent
}

step_here() { bash install ${replace:+--replace} "$1"; }

# shellcheck disable=SC2029  # The step is expanded on this side.
step_over_ssh() {
  local host=${destination#*@}
  [[ ! -d ../$host || ../$host -ef . ]] || fail "this is the folder of ${PWD##*/}; run the install script of $host instead"
  tar -c . | ssh -- "$destination" 'set -e; folder=$(mktemp -d); trap "rm -rf \"\$folder\"" EXIT
    tar -x --no-same-owner --no-overwrite-dir -C "$folder"
    $([ "$(id -u)" = 0 ] || echo sudo -n) bash "$folder/install"' ${replace:+--replace} "$1"
}

replace=''
[[ ${1:-} != --replace ]] || { replace=yes; shift; }
case $#:${1:-} in
  1:--prepare) install_here ;;
  1:--start) start_here ;;
  1:--local) install_and_start step_here ;;
  1:[!-]*) destination=$1; install_and_start step_over_ssh ;;
  *) echo "usage: $0 [--replace] USER@HOST | [--replace] --local" >&2; exit 2 ;;
esac
