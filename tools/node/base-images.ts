// The images that every node has. They hold packaged programs and BusyBox, not the entry points of the public images.
// Usage (by init.sh): node base-images.ts LAYERS
import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, globSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyLibraries, copyProgram, copyToLayer, type ImageConfig, pushImage } from './images.ts';

/** The version in the image `python`. */
export const pythonVersion = '3.15';

/** Each image is the layer `base` and the layer of its own name. */
const images: Record<string, ImageConfig> = {
  'pause:1': { Entrypoint: ['tini', '--', 'sleep', '2147483647'] },
  'coredns:1.8': { Entrypoint: ['coredns'] },
  'busybox:1.35': { Cmd: ['sh'] },
  'nginx:1.22': { Cmd: ['nginx', '-g', 'daemon off;'], StopSignal: 'SIGQUIT' },
  'redis:7': { Cmd: ['redis-server', '--protected-mode', 'no'], WorkingDir: '/data' },
  [`python:${pythonVersion}`]: { Cmd: ['python3'] },
};

function makeDirectories(layer: string, ...paths: string[]): void {
  for (const path of paths) mkdirSync(join(layer, path), { recursive: true });
}

function buildBase(layer: string, busybox: string): void {
  makeDirectories(layer, 'etc', 'var/log', 'run', 'tmp', 'usr/bin');
  chmodSync(join(layer, 'tmp'), 0o1777);
  copyToLayer(layer, busybox, '/bin/busybox');
  for (const applet of execFileSync(busybox, ['--list'], { encoding: 'utf8' }).trim().split('\n'))
    if (applet !== 'busybox') symlinkSync('busybox', join(layer, 'bin', applet));
  symlinkSync('/bin/busybox', join(layer, 'usr/bin/env'));
  const users = 'root:x:0:0::/:/bin/sh\napp:x:1000:1000::/tmp:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n';
  writeFileSync(join(layer, 'etc/passwd'), users);
  writeFileSync(join(layer, 'etc/group'), 'root:x:0:\napp:x:1000:\nnogroup:x:65534:\n');
}

function buildNginx(layer: string, program: string): void {
  copyProgram(layer, program, 'nginx');
  makeDirectories(layer, 'etc/nginx/conf.d', 'var/lib/nginx', 'var/log/nginx');
  const http = 'http {\n  access_log /dev/stdout;\n  include /etc/nginx/conf.d/*.conf;\n}\n';
  writeFileSync(
    join(layer, 'etc/nginx/nginx.conf'),
    `pid /run/nginx.pid;\nerror_log stderr notice;\nevents {}\n${http}`,
  );
  const server = 'server { listen 80; location = / { return 200 "ok\\n"; } }\n';
  writeFileSync(join(layer, 'etc/nginx/conf.d/default.conf'), server);
}

function buildPython(layer: string, conda: string): void {
  const program = join(conda, 'bin/python3');
  const library = `lib/python${pythonVersion}`;
  const copy = join(layer, 'usr', library);
  copyProgram(layer, program, 'python3');
  const unused = /\/(config-[^/]+|__pycache__|site-packages|test|idlelib|ensurepip|_(tkinter|test)[^/]*\.so)$/;
  cpSync(join(conda, library), copy, { recursive: true, filter: (path) => !unused.test(path) });
  // Layers have no file times, so bytecode that is validated by time would be compiled again at every start.
  const options = ['-qf', '--invalidation-mode', 'unchecked-hash', '-s', layer, '-p', '/'];
  execFileSync(program, ['-m', 'compileall', ...options, copy]);
  // Only the original modules find their libraries, which they name by a relative path.
  const modules = globSync('lib-dynload/*.so', { cwd: copy }).map((path) => join(conda, library, path));
  copyLibraries(layer, modules);
  // Binary wheels link to these.
  for (const name of ['libpthread.so.0', 'libdl.so.2', 'librt.so.1', 'libresolv.so.2', 'libgcc_s.so.1'])
    copyToLayer(layer, `/lib/x86_64-linux-gnu/${name}`);
}

/** Writes the layers of the base images into `directory`, from conda environments and unpacked Debian packages. */
export function buildBaseLayers(
  directory: string,
  { conda, python, debian }: Record<'conda' | 'python' | 'debian', string>,
): void {
  const layer = (name: string) => join(directory, name);
  buildBase(layer('base'), join(debian, 'bin/busybox'));
  makeDirectories(directory, 'busybox');
  copyProgram(layer('pause'), join(debian, 'usr/bin/tini-static'), 'tini');
  copyProgram(layer('coredns'), join(conda, 'bin/coredns'), 'coredns');
  buildNginx(layer('nginx'), join(debian, 'usr/sbin/nginx'));
  // Debian's redis-server is a link to this program.
  copyProgram(layer('redis'), join(debian, 'usr/bin/redis-check-rdb'), 'redis-server');
  copyProgram(layer('redis'), join(debian, 'usr/bin/redis-cli'), 'redis-cli');
  buildPython(layer('python'), python);
}

if (import.meta.main) {
  for (const [image, config] of Object.entries(images)) {
    const name = image.replace(/:.*/, '');
    const layers = ['base', name].map((layer) => join(String(process.argv[2]), layer));
    for (const reference of [image, name]) await pushImage(`library/${reference}`, config, layers, '127.0.0.1:5000');
  }
}
