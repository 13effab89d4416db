import { execFile } from 'node:child_process';
import { access, constants, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import pLimit from 'p-limit';
import { MendgateError } from '../../contracts/common/errors.ts';
import { isContainedPath, type RenderCommand, RenderProgram } from '../../contracts/gitops/rendering.ts';
import type { RenderJob } from '../../core/platform/ports/git.ts';
import { formatHelmParameter } from '../../views/remediation/helm.ts';

const run = promisify(execFile);

const timeoutSeconds = 20;
const memoryKibibytes = 768 * 1024;
const maxOutputBytes = 16 * 1024 * 1024;
const maxProcesses = 2;
/** Nothing listens on this port. It stops HTTP requests where the process cannot get its own network namespace. */
const closedProxy = 'http://127.0.0.1:1';
/** Go reserves much more address space than it uses, so the data segment is limited instead. Only Linux enforces it. */
const limits = `${process.platform === 'linux' ? `ulimit -d ${memoryKibibytes} && ` : ''}ulimit -t ${timeoutSeconds} && ulimit -c 0 && ulimit -f 0 && exec "$@"`;

/** Runs Helm and Kustomize, wherever they are installed. */
export interface Programs {
  list(): Promise<RenderProgram[]>;
  run(job: RenderJob, signal: AbortSignal): Promise<string>;
}

const fail = (reason: string) => new MendgateError('Unprocessable', reason, 'Render the source yourself to see why.');

/** Runs the programs on `searchPath` as child processes, each in a new directory that has only the files of its job. */
export function openPrograms(searchPath = process.env.PATH ?? ''): Programs {
  const queue = pLimit(maxProcesses);
  let isolation: Promise<string[]> | undefined;
  return {
    async list() {
      const paths = await Promise.all(RenderProgram.options.map((name) => findCommand(searchPath, name)));
      return RenderProgram.options.filter((_, index) => paths[index] !== undefined);
    },
    async run(job, signal) {
      const program = await findCommand(searchPath, job.command.program);
      if (program === undefined) throw fail(`${job.command.program} is not installed`);
      isolation ??= findIsolation();
      const command = [...(await isolation), ...program, ...listArguments(job.command)];
      return queue(() => runInDirectory(job, command, signal));
    },
  };
}

/** kubectl includes Kustomize, and is used where that is not installed by itself. */
async function findCommand(searchPath: string, program: RenderProgram): Promise<string[] | undefined> {
  const path = await findProgram(searchPath, program);
  if (path !== undefined) return [path, program === 'helm' ? 'template' : 'build'];
  const kubectl = program === 'kustomize' ? await findProgram(searchPath, 'kubectl') : undefined;
  return kubectl === undefined ? undefined : [kubectl, 'kustomize'];
}

async function findProgram(searchPath: string, name: string): Promise<string | undefined> {
  for (const directory of searchPath.split(delimiter).filter(isAbsolute)) {
    const path = join(directory, name);
    if (await succeeds(access(path, constants.X_OK))) return path;
  }
  return undefined;
}

const succeeds = (promise: Promise<unknown>): Promise<boolean> =>
  promise.then(
    () => true,
    () => false,
  );

/** Returns the command that starts a program without a network. Lambda, macOS and most containers do not allow it. */
async function findIsolation(): Promise<string[]> {
  const options = ['--user', '--net', '--'];
  const unshare = await findProgram('/usr/bin:/bin', 'unshare');
  return unshare && (await succeeds(run(unshare, [...options, '/bin/sh', '-c', ':']))) ? [unshare, ...options] : [];
}

/** Without further flags, neither program runs plugins, resolves names or contacts a cluster. */
function listArguments(command: RenderCommand): string[] {
  if (command.program === 'kustomize') return ['./0'];
  return [
    `--namespace=${command.namespace}`,
    '--include-crds',
    ...(command.isUpgrade ? ['--is-upgrade'] : []),
    ...command.valueFiles.map((file) => `--values=${file}`),
    ...command.parameters.map(formatHelmParameter),
    ...(command.capabilities ? [`--kube-version=${command.capabilities.kubeVersion}`] : []),
    ...(command.capabilities?.apiVersions ?? []).map((name) => `--api-versions=${name}`),
    '--',
    command.release,
    './chart',
  ];
}

async function runInDirectory(job: RenderJob, command: string[], signal: AbortSignal): Promise<string> {
  signal.throwIfAborted();
  const directory = await mkdtemp(join(tmpdir(), 'mendgate-render-'));
  try {
    for (const [path, content] of job.files) {
      if (!isContainedPath(path)) throw fail('a file is outside the source');
      await mkdir(dirname(join(directory, path)), { recursive: true });
      await writeFile(join(directory, path), content, { flag: 'wx', mode: 0o400 });
    }
    const absent = join(directory, 'absent');
    const env = { HOME: absent, PATH: absent, HTTP_PROXY: closedProxy, HTTPS_PROXY: closedProxy, GOMAXPROCS: '2' };
    const { stdout } = await run('/bin/sh', ['-c', limits, 'sh', ...command], {
      cwd: directory,
      env,
      signal,
      timeout: timeoutSeconds * 1000,
      killSignal: 'SIGKILL',
      maxBuffer: maxOutputBytes,
    }).catch((error) => {
      signal.throwIfAborted();
      throw fail(`${job.command.program} ${describeFailure(error).replaceAll(directory, '')}`);
    });
    return stdout;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

function describeFailure({ code, signal, stderr = '' }: { code?: unknown; signal?: string; stderr?: string }): string {
  if (code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') return 'printed more than 16 MiB';
  if (/out of memory|cannot allocate memory/.test(stderr)) return 'needed more than 768 MiB of memory';
  if (signal) return `was stopped (${signal}): it may take ${timeoutSeconds} seconds and 768 MiB of memory`;
  return `failed: ${stderr
    .slice(Math.max(stderr.indexOf('Error: '), 0))
    .replace(/^Error: /, '')
    .trim()
    .slice(0, 250)}`;
}
