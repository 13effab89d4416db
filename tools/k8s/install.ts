import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheHome, ensureCondaEnvironment } from '../conda.ts';

/** The newest release on conda-forge. */
export const kubernetesVersion = '1.34.3';
const etcdVersion = '3.4.16';
/** Must match kwok/go.mod. */
const kwokVersion = '0.8.0';

const logsCrd = 'kwok-logs-crd.yaml';
const files = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler', 'kwok', logsCrd];
const prefix = join(cacheHome, 'kube-test', `${kubernetesVersion}-${etcdVersion}-${kwokVersion}`);

/** Reads the CustomResourceDefinition that KWOK uses to serve pod logs. */
export const readLogsCrd = (bin: string): string => readFileSync(join(bin, logsCrd), 'utf8');

/**
 * Returns the directory with the control plane's programs: KUBE_BIN_DIR if set, or else a cache directory that the
 * first call fills. etcd and Kubernetes come from conda-forge. It has no KWOK, which is built with Go.
 *
 * @throws Error if KUBE_BIN_DIR lacks a file, or if the installation fails.
 */
export function installControlPlane(): string {
  const custom = process.env.KUBE_BIN_DIR;
  if (custom) {
    const missing = files.filter((name) => !existsSync(join(custom, name)));
    if (missing.length > 0)
      throw new Error(`KUBE_BIN_DIR (${custom}) lacks ${missing.join(', ')}. Add them, or unset it.`);
    return custom;
  }
  const bin = join(prefix, 'bin');
  ensureCondaEnvironment(prefix, [`kubernetes-server=${kubernetesVersion}`, `etcd=${etcdVersion}`], () =>
    buildKwok(bin),
  );
  return bin;
}

function buildKwok(bin: string): void {
  const version = `-X sigs.k8s.io/kwok/pkg/consts.Version=v${kwokVersion}`;
  runGo('build', '-trimpath', '-ldflags', `-s -w ${version}`, '-o', join(bin, 'kwok'), 'sigs.k8s.io/kwok/cmd/kwok');
  const source = runGo('list', '-m', '-f', '{{.Dir}}', 'sigs.k8s.io/kwok').trim();
  copyFileSync(join(source, 'kustomize/crd/bases/kwok.x-k8s.io_logs.yaml'), join(bin, logsCrd));
}

function runGo(...args: string[]): string {
  const GOFLAGS = `${process.env.GOFLAGS ?? ''} -mod=readonly -buildvcs=false`.trim();
  try {
    return execFileSync('go', args, {
      cwd: join(import.meta.dirname, 'kwok'),
      env: { ...process.env, CGO_ENABLED: '0', GOFLAGS },
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    throw new Error(
      'KWOK is built from source: install Go 1.27 or newer (https://go.dev/dl/), or set KUBE_BIN_DIR to a directory ' +
        `that contains ${files.join(', ')}.`,
      { cause },
    );
  }
}
