import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { cacheHome, ensureCondaEnvironment, runInstaller } from '../conda.ts';
import { withFileLock } from '../file-lock.ts';
import { buildBaseLayers, pythonVersion } from './base-images.ts';

const cache = join(cacheHome, 'mendgate-node');

/** kubernetes.sh names the same minor version. */
const condaPackages = [
  ...['server', 'node', 'client'].map((part) => `kubernetes-${part}=1.34`),
  'etcd',
  'coredns',
  'runc',
  'kubernetes-helm=4.2.0',
  // Later versions need a newer Docker Engine to build images.
  'docker-compose=2.26',
];
const hostPackages = [
  ...['iptables', 'iproute2', 'procps'],
  ...['libdevmapper1.02.1', 'libjemalloc2', 'liblzf1', 'libatomic1', 'libpcre2-8-0'],
];
const serverPackages = [
  ...['containerd', 'docker.io', 'containernetworking-plugins', 'docker-registry'],
  ...['busybox-static', 'tini', 'nginx', 'nginx-common', 'redis-tools'],
];

/** The directories of an installation. */
export interface NodeTools {
  /** A conda environment with Kubernetes, etcd, CoreDNS, runc, Helm and Compose. */
  readonly conda: string;
  /** A conda environment with pip and the Python of the layer `python`. */
  readonly python: string;
  /** Unpacked Debian packages. */
  readonly debian: string;
  /** The Prometheus program. */
  readonly prometheus: string;
  /** The layers `base` (BusyBox), `nginx`, `redis` and `python`, for use in other images. */
  readonly layers: string;
}

const getCachePath = (name: string, key: string): string =>
  join(cache, `${name}-${createHash('sha256').update(key).digest('hex').slice(0, 8)}`);

/** Returns a directory in the user's cache. `fill` runs once per name and key, also with concurrent callers. */
export function ensureCachedDirectory(name: string, key: string, fill: (directory: string) => void): string {
  const path = getCachePath(name, key);
  if (existsSync(path)) return path;
  mkdirSync(cache, { recursive: true });
  withFileLock(`${path}.lock`, `building ${path}`, () => {
    if (existsSync(path)) return;
    const partial = `${path}.partial`;
    rmSync(partial, { recursive: true, force: true });
    mkdirSync(partial);
    fill(partial);
    renameSync(partial, path);
  });
  return path;
}

function runApt(args: readonly string[], cwd = cache): void {
  mkdirSync(cache, { recursive: true });
  const command = ['DEBIAN_FRONTEND=noninteractive', 'apt-get', '-qqy', '-o', 'DPkg::Lock::Timeout=300'];
  withFileLock(join(cache, 'apt.lock'), 'running apt-get', () => {
    // One unreachable source fails the update, although the others may have the packages.
    spawnSync('env', [...command, 'update']);
    runInstaller('env', [...command, ...args], cwd);
  });
}

/** Installs Debian packages on the host, unless all are there. Use it for libraries and commands, not for servers. */
export function ensureHostPackages(packages: readonly string[]): void {
  const { stdout } = spawnSync('dpkg-query', ['-Wf', '${db:Status-Status}\n', ...packages], { encoding: 'utf8' });
  if (stdout.match(/^installed$/gm)?.length !== packages.length)
    runApt(['install', '--no-install-recommends', ...packages]);
}

/** Returns a directory with the files of these Debian packages. Nothing is installed, so no service starts. */
export function ensureUnpackedPackages(packages: readonly string[]): string {
  return ensureCachedDirectory('debian', packages.join(), (directory) => {
    runApt(['download', ...packages], directory);
    for (const file of readdirSync(directory)) {
      runInstaller('dpkg-deb', ['-x', file, '.'], directory);
      rmSync(join(directory, file));
    }
  });
}

/** Unpacks Debian packages and all their dependencies into a layer, without documentation. No install script runs. */
export function unpackWithDependencies(layer: string, packages: readonly string[]): void {
  const archives = join(layer, 'archives');
  mkdirSync(join(archives, 'partial'), { recursive: true });
  // With an empty status file, apt takes nothing as installed.
  const paths = ['State::status=/dev/null', `Cache::archives=${archives}`, 'Cache::pkgcache=', 'Cache::srcpkgcache='];
  const options = paths.flatMap((path) => ['-o', `Dir::${path}`]);
  runApt(['install', '--download-only', '--no-install-recommends', ...options, ...packages]);
  for (const file of globSync(`${archives}/*.deb`)) runInstaller('dpkg-deb', ['-x', file, layer]);
  for (const path of [archives, ...globSync(`${layer}/usr/share/{doc,man,locale}`)]) rmSync(path, { recursive: true });
}

/** Installs the node's programs and base layers in the user's cache, unless that was done before. */
export function ensureNodeTools(): NodeTools {
  const conda = getCachePath('conda', condaPackages.join());
  ensureCondaEnvironment(conda, condaPackages);
  const python = getCachePath('python', pythonVersion);
  ensureCondaEnvironment(python, [`python=${pythonVersion}`, 'pip']);
  ensureHostPackages(hostPackages);
  const debian = ensureUnpackedPackages(serverPackages);
  const recipe = ['base-images.ts', 'images.ts'].map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'));
  const layers = ensureCachedDirectory('layers', conda + debian + recipe.join(), (directory) =>
    buildBaseLayers(directory, { conda, python, debian }),
  );
  const prometheus = join(ensureUnpackedPackages(['prometheus']), 'usr/bin/prometheus');
  return { conda, python, debian, layers, prometheus };
}
