import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '../k8s/free-ports.ts';
import { pollUntil } from '../k8s/poll.ts';
import { ensureOpenSearch, javaHome, openSearchHome } from './install.ts';

/** A running single-node OpenSearch without authentication. Its only k-NN engine is Lucene. */
export interface OpenSearchServer {
  readonly url: string;
  /** Stops the server and deletes its data. */
  close(): Promise<void>;
}

const nobody = { uid: 65534, gid: 65534 };

/** Starts OpenSearch on a free loopback port, and installs it if needed. It stops when the current process exits. */
export async function startOpenSearch(): Promise<OpenSearchServer> {
  const installation = ensureOpenSearch();
  const dir = mkdtempSync(join(tmpdir(), 'mendgate-opensearch-'));
  // OpenSearch writes to its own directory and refuses to run as root, whose cache other users cannot read.
  const prefix = join(dir, 'prefix');
  execFileSync('cp', ['-RP', installation, prefix]);
  const user = process.getuid?.() === 0 ? nobody : undefined;
  if (user !== undefined) execFileSync('chown', ['-Rh', `${user.uid}:${user.gid}`, dir]);

  const [port, transportPort] = await findFreePorts(2);
  const settings = {
    'discovery.type': 'single-node',
    'network.host': '127.0.0.1',
    'http.port': port,
    'transport.port': transportPort,
    'cluster.routing.allocation.disk.threshold_enabled': false,
  };
  const logFile = join(dir, 'server.log');
  const log = openSync(logFile, 'w');
  const server = spawn(
    join(prefix, openSearchHome, 'bin', 'opensearch'),
    Object.entries(settings).map(([name, value]) => `-E${name}=${value}`),
    {
      ...user,
      cwd: dir,
      stdio: ['ignore', log, log],
      env: {
        PATH: process.env.PATH,
        OPENSEARCH_JAVA_HOME: join(prefix, javaHome),
        OPENSEARCH_JAVA_OPTS: '-Xms512m -Xmx512m -XX:TieredStopAtLevel=1',
        OPENSEARCH_TMPDIR: dir,
      },
    },
  );
  closeSync(log);
  await once(server, 'spawn');
  const exited = once(server, 'exit');
  const kill = (): void => void server.kill('SIGKILL');
  process.once('exit', kill);
  const close = async (): Promise<void> => {
    process.removeListener('exit', kill);
    kill();
    await exited;
    rmSync(dir, { recursive: true, force: true });
  };

  const url = `http://127.0.0.1:${port}`;
  try {
    await pollUntil('OpenSearch', async () => (await fetch(`${url}/_cluster/health?wait_for_status=yellow`)).ok, {
      timeoutMs: 280_000,
      intervalMs: 250,
      getAbortReason: () => (server.exitCode === null ? undefined : readFileSync(logFile, 'utf8').slice(-4000)),
    });
  } catch (error) {
    await close();
    throw error;
  }
  return { url, close };
}
