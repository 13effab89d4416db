import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join, sep } from 'node:path';

type Module = {
  /** The Go module directory. Separate modules keep etcd and KWOK from changing Kubernetes dependency versions. */
  readonly folder: string;
  readonly packages: readonly string[];
  readonly binaries: readonly string[];
  /** The binary name, if it differs from the last element of the package path. */
  readonly output?: string;
  readonly linkVariables: Readonly<Record<string, string>>;
};

const HERE = import.meta.dirname;
const KUBERNETES = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;
const LOGS_CRD = 'kwok-logs-crd.yaml';
// To upgrade, update the `require` and `replace` lines in go.mod (v1.N.P -> v0.N.P) and the link variables below. Then
// run `go mod tidy` and the cluster tests.
const MODULES: readonly Module[] = [
  {
    folder: HERE,
    packages: KUBERNETES.map((name) => `k8s.io/kubernetes/cmd/${name}`),
    binaries: KUBERNETES,
    linkVariables: {
      'k8s.io/component-base/version.gitVersion': 'v1.36.2',
      'k8s.io/component-base/version.gitMajor': '1',
      'k8s.io/component-base/version.gitMinor': '36',
      'k8s.io/component-base/version.gitTreeState': 'clean',
    },
  },
  {
    folder: join(HERE, 'etcd'),
    packages: ['go.etcd.io/etcd/server/v3'],
    binaries: ['etcd'],
    output: 'etcd',
    linkVariables: {},
  },
  {
    folder: join(HERE, 'kwok'),
    packages: ['sigs.k8s.io/kwok/cmd/kwok'],
    binaries: ['kwok'],
    linkVariables: { 'sigs.k8s.io/kwok/pkg/consts.Version': 'v0.8.0' },
  },
];

/** Returns KUBE_BIN_DIR if set, or a cache directory keyed by the go.mod and go.sum files. */
export function getBinDir(): string {
  const override = process.env.KUBE_BIN_DIR;
  if (override) return override;
  const hash = createHash('sha256');
  for (const { folder } of MODULES)
    for (const file of ['go.mod', 'go.sum']) hash.update(readFileSync(join(folder, file)));
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'kube-test', hash.digest('hex').slice(0, 12));
}

/** Lists the required files that have not been built. */
export function listMissingBinaries(bin = getBinDir()): string[] {
  return [...MODULES.flatMap((m) => m.binaries), LOGS_CRD].filter((name) => !existsSync(join(bin, name)));
}

/** Reads the CustomResourceDefinition that KWOK uses to serve pod logs. */
export const readLogsCrd = (bin: string): string => readFileSync(join(bin, LOGS_CRD), 'utf8');

/** Builds any missing binaries and returns their directory. A first build takes minutes and about 4 GB of Go caches. */
export function build(bin = getBinDir()): string {
  if (listMissingBinaries(bin).length === 0) return bin;
  mkdirSync(bin, { recursive: true });
  for (const module of MODULES)
    if (module.binaries.some((name) => !existsSync(join(bin, name)))) buildModule(module, bin);
  const kwok = runGo(join(HERE, 'kwok'), ['list', '-m', '-f', '{{.Dir}}', 'sigs.k8s.io/kwok'], 'pipe').trim();
  writeFileSync(join(bin, LOGS_CRD), readFileSync(join(kwok, 'kustomize/crd/bases/kwok.x-k8s.io_logs.yaml')));
  return bin;
}

function buildModule(module: Module, bin: string): void {
  const tempDir = mkdtempSync(join(bin, '.new-'));
  const startedAt = performance.now();
  try {
    const variables = Object.entries(module.linkVariables).map(([name, value]) => `-X ${name}=${value}`);
    const output = module.output ? join(tempDir, module.output) : tempDir + sep;
    const flags = ['-trimpath', '-ldflags', ['-s -w', ...variables].join(' '), '-o', output];
    runGo(module.folder, ['build', ...flags, ...module.packages], 'inherit');
    // Move only complete binaries into place.
    for (const name of readdirSync(tempDir)) renameSync(join(tempDir, name), join(bin, name));
  } finally {
    rmSync(tempDir, { recursive: true, force: true });
  }
  console.error(`built ${module.binaries.join(' ')} in ${((performance.now() - startedAt) / 1000).toFixed(0)} s`);
}

function runGo(folder: string, args: readonly string[], stdout: 'pipe' | 'inherit'): string {
  const flags = `${process.env.GOFLAGS ?? ''} -mod=readonly -buildvcs=false`.trim();
  try {
    const env = { ...process.env, CGO_ENABLED: '0', GOFLAGS: flags };
    // Send build output to stderr because `up` prints JSON to stdout.
    const stdio = ['ignore', stdout === 'pipe' ? 'pipe' : process.stderr, 'inherit'] as const;
    return String(execFileSync('go', args, { cwd: folder, env, stdio: [...stdio] }) ?? '');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause;
    throw new Error(
      'The control plane for tests is built from source: install Go 1.26 or newer (https://go.dev/dl/) so that `go` is on ' +
        `the PATH, or set KUBE_BIN_DIR to a directory that contains ${listMissingBinaries('').join(', ')}.`,
      { cause },
    );
  }
}
