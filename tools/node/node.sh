#!/bin/bash
# The node's namespaces and cgroups. node.ts calls this with a directory that holds the file `settings`.
# Usage: node.sh supervise DIR | node.sh enter DIR COMMAND... | node.sh stop DIR
set -euo pipefail
here=$(dirname "$(realpath "$0")")
action=$1 dir=$2
shift 2
# shellcheck source=/dev/null
source "$dir/settings"
: "${memory:?}" "${debian:?}"

get_cgroup() { grep "^/sys/fs/cgroup/$1/" "$dir/cgroups"; }

# The node's cgroups are children of the caller's, so the caller's limits still apply.
create_cgroups() {
  local controller parent group file
  for controller in cpu cpuacct cpuset memory devices freezer blkio pids systemd; do
    parent=/sys/fs/cgroup/$controller$(awk -F: -v c=$controller '$2 == c || $2 == "name=" c { sub("/$", "", $3); print $3 }' /proc/self/cgroup)
    group=$parent/mendgate-node-$$-$RANDOM
    echo "$group" >>"$dir/cgroups"
    # If a command on another node starts this one, stopping that node also kills this supervisor.
    [ -z "${MENDGATE_TEST_NODE:-}" ] || echo "$group" >>"$MENDGATE_TEST_NODE/nested-cgroups"
    mkdir "$group"
    case $controller in
      cpuset) for file in cpuset.cpus cpuset.mems; do cat "$parent/$file" >"$group/$file"; done ;;
      memory) echo "$memory" >"$group/memory.limit_in_bytes" ;;
      pids) mkdir "$group/commands" ;;
    esac
  done
}

# Runs the node until standard input ends, which it does however the caller dies. After a line of input, the node
# runs until it is stopped.
supervise() {
  trap stop EXIT
  create_cgroups
  (
    while read -r group; do echo $BASHPID >"$group/cgroup.procs"; done <"$dir/cgroups"
    exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin setpriv --pdeathsig KILL \
      unshare --cgroup --mount --net --pid --uts --ipc --fork --kill-child "$debian/usr/bin/tini-static" -- "$here/init.sh" "$dir"
  ) </dev/null &
  local launcher=$! status
  echo $launcher >"$dir/launcher.pid"
  while kill -0 $launcher 2>/dev/null; do
    read -rt 1 && status=0 || status=$?
    if [ $status = 0 ]; then wait $launcher || true; fi
    [ $status -gt 128 ] || break
  done
}

# Kills the processes in the node's cgroups, removes the cgroups, and deletes everything but the logs. The mounts and
# the network end with the last process. The lock is for the supervisor, which also calls this.
stop() {
  local groups attempt
  [ -d "$dir" ] || return 0
  exec 9<"$dir" && flock 9
  [ -e "$dir/cgroups" ] || return 0
  for attempt in $(seq 600); do
    mapfile -t groups < <(cat "$dir"/*cgroups)
    find "${groups[@]}" -name cgroup.procs -exec cat {} + 2>/dev/null | sort -u | xargs -r kill -KILL 2>/dev/null || true
    # A frozen process does not die until it is thawed.
    find "${groups[@]}" -name freezer.state -exec sh -c 'for f; do echo THAWED >"$f"; done' sh {} + 2>/dev/null || true
    find "${groups[@]}" -depth -type d -exec rmdir {} + 2>/dev/null || true
    if [ -z "$(ls -d "${groups[@]}" 2>/dev/null)" ]; then
      find "$dir" -mindepth 1 -maxdepth 1 ! -name logs ! -name settings -exec rm -rf --one-file-system {} +
      return
    fi
    sleep 0.1
  done
  echo "Could not remove the cgroups in $dir/cgroups after $attempt attempts." >&2
  return 1
}

# Runs a command in the node's network. It joins a cgroup of the node, so that it ends with the node.
enter() {
  local launcher
  if ! launcher=$(cat "$dir/launcher.pid" 2>/dev/null) || ! grep -qsx "$launcher" "$(get_cgroup pids)/cgroup.procs"; then
    echo "The node in $dir is not running." >&2
    exit 1
  fi
  echo $$ >"$(get_cgroup pids)/commands/cgroup.procs"
  # Both are always set, so that a command never reaches the user's own cluster or engine.
  export KUBECONFIG=$dir/admin.kubeconfig DOCKER_HOST=unix://$dir/docker.sock
  export MENDGATE_TEST_NODE=$dir MENDGATE_TEST_KUBECONFIG=$KUBECONFIG MENDGATE_TEST_REGISTRY=localhost:5000 PATH=$dir/bin:$PATH
  unset DOCKER_CONTEXT DOCKER_TLS_VERIFY DOCKER_CERT_PATH
  exec nsenter --target "$launcher" --net "$@"
}

case $action in supervise | enter | stop) "$action" "$@" ;; *) echo "Unknown action: $action" >&2; exit 2 ;; esac
