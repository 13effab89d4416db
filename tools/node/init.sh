#!/bin/bash
# Starts the node's servers, and creates DIR/ready when they answer. node.sh runs this in the new namespaces.
set -euo pipefail
[ "$PPID" = 1 ] || { echo "Start a node with tools/node/main.ts." >&2; exit 1; }
dir=$1 here=$(dirname "$(realpath "$0")")
cd "$dir"
# shellcheck source=/dev/null
source settings
: "${conda:?}" "${debian:?}" "${layers:?}" "${nodejs:?}" "${docker:?}" "${kubernetes:?}"
export PATH=$conda/bin:$debian/usr/bin:$debian/usr/sbin:$PATH HOME=$dir
source "$here/isolate.sh"

start() { local name=$1; shift; "$@" >"logs/$name.log" 2>&1 & }
retry() { for _ in $(seq 400); do "$@" >/dev/null 2>&1 && return; sleep 0.5; done; "$@"; }

# An open registry, and one that serves the same images to puller:puller-password.
echo "puller:$(perl -e 'print crypt("puller-password", q($2b$04$) . "." x 22)')" >htpasswd
registry() { printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: /var/lib/registry}}\nhttp: {addr: "127.0.0.1:%s"}\n' "$1"; }
registry 5000 >registry.yaml
{ registry 5001; echo "auth: {htpasswd: {realm: private, path: $dir/htpasswd}}"; } >private.yaml
start registry docker-registry serve registry.yaml
start private-registry docker-registry serve private.yaml
retry "$debian/bin/busybox" wget -O- http://127.0.0.1:5000/v2/
"$nodejs" "$here/base-images.ts" "$layers" &
pushing=$!

# Docker Engine starts first, so that it runs its own containerd. The mirror gives it the images of docker.io.
if $docker; then
  export DOCKER_HOST=unix://$dir/docker.sock
  start dockerd dockerd --host "$DOCKER_HOST" --oom-score-adjust 0 --registry-mirror http://127.0.0.1:5000
  retry docker info
fi
if $kubernetes; then source "$here/kubernetes.sh"; else wait "$pushing"; fi
touch ready
wait
