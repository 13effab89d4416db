// Starts real servers on loopback ports. Each keeps its data in a temporary directory, which `stop` deletes.
import { execFile, spawn } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { findBrowser } from '../../../src/adapters/probes/browser.ts';
import { cacheHome, ensureCondaEnvironment, runInstaller } from '../../../tools/conda.ts';
import { findFreePorts } from '../../../tools/k8s/free-ports.ts';
import { pollUntil } from '../../../tools/k8s/poll.ts';

const run = promisify(execFile);
const host = '127.0.0.1';
const isRoot = process.getuid?.() === 0;
const vaultVersion = '2.0.1';
const mcpVersion = '1.1.3';
/** The package has no lock file, so this date fixes the versions of its dependencies. */
const mcpDependenciesDate = '2026-10-01';

/** A running server. */
export interface Server {
  host: string;
  port: number;
  directory: string;
  stop(): Promise<void>;
}
/** A database server with an empty database and an administrator account. */
export interface DatabaseServer extends Server {
  database: string;
  username: string;
  password: string;
  /** The server's self-signed certificate for `localhost`. TLS is optional. */
  certificate: string;
  /** Runs statements with the server's own client and returns the rows as text. */
  sql(statements: string): Promise<string>;
}
const account = { database: 'shop', username: 'admin', password: 'walnut-harbor-71' };

function findProgram(name: string, debianPackage: string): string {
  const directories = [
    ...globSync('/usr/lib/postgresql/*/bin'),
    ...(process.env.PATH ?? '').split(delimiter),
    '/usr/sbin',
  ];
  const path = directories.map((directory) => join(directory, name)).find(existsSync);
  if (path === undefined) throw new Error(`${name} not found. On Debian, run: apt-get install ${debianPackage}`);
  return path;
}

async function allocate() {
  const [port = 0] = await findFreePorts(1);
  return { port, directory: mkdtempSync(join(tmpdir(), 'mendgate-')) };
}

interface LaunchOptions extends Pick<Server, 'port' | 'directory'> {
  /** What the server prints once it accepts connections. */
  ready: string;
  owner?: { uid: number; gid: number } | undefined;
  stopSignal?: NodeJS.Signals;
  /** Stops the program's whole process group, for one whose children would outlive it. */
  isGroup?: boolean;
}

async function launch(program: string, args: string[], options: LaunchOptions): Promise<Server> {
  const { port, directory, ready, owner, stopSignal = 'SIGKILL', isGroup = false } = options;
  const child = spawn(program, args, {
    cwd: directory,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: isGroup,
    ...owner,
  });
  let log = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      log += chunk;
    });
  const exited = new Promise((resolve) => child.once('exit', resolve));
  const kill = () =>
    isGroup && child.pid !== undefined && child.exitCode === null && child.signalCode === null
      ? process.kill(-child.pid, stopSignal)
      : child.kill(stopSignal);
  process.once('exit', kill);
  await pollUntil(program, async () => log.includes(ready), {
    timeoutMs: 120_000,
    getAbortReason: () => (child.exitCode === null ? undefined : log),
  });
  async function stop() {
    process.off('exit', kill);
    kill();
    await exited;
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
  return { host, port, directory, stop };
}

/** Writes `server.crt` and `server.key` for `localhost`, and returns the certificate. */
export async function createCertificate(directory: string, owner?: LaunchOptions['owner']): Promise<string> {
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key';
  const subject = '-subj /CN=localhost -addext subjectAltName=DNS:localhost';
  await run('openssl', `req -x509 ${key} ${subject} -out server.crt`.split(' '), { cwd: directory, ...owner });
  return readFileSync(join(directory, 'server.crt'), 'utf8');
}

/** Starts OpenSSH. Commands really run, as the current user. `path` is put first in their `PATH`. */
export async function startOpenSsh({ path }: { path?: string } = {}) {
  const { port, directory } = await allocate();
  const file = (name: string) => join(directory, name);
  for (const [name, type] of Object.entries({ host: 'ed25519', ecdsa: 'ecdsa', user: 'ed25519' }))
    await run('ssh-keygen', ['-q', '-t', type, '-N', '', '-C', '', '-f', file(name)]);
  if (isRoot) mkdirSync('/run/sshd', { recursive: true });
  const config = [
    `ListenAddress ${host}:${port}`,
    `HostKey ${file('host')}`,
    `HostKey ${file('ecdsa')}`,
    `AuthorizedKeysFile ${file('user.pub')}`,
    'StrictModes no',
    'PasswordAuthentication no',
    'KbdInteractiveAuthentication no',
    'PidFile none',
    'MaxStartups 200',
    // A separate home keeps the user's shell startup files out of the tests.
    `SetEnv HOME=${directory} PATH=${path ?? directory}:/usr/bin:/bin:/usr/sbin`,
  ];
  writeFileSync(file('config'), `${config.join('\n')}\n`);
  const sshd = findProgram('sshd', 'openssh-server');
  const server = await launch(sshd, ['-D', '-e', '-f', file('config')], { port, directory, ready: 'Server listening' });
  const read = (name: string) => readFileSync(file(name), 'utf8');
  return {
    ...server,
    username: userInfo().username,
    privateKey: read('user'),
    hostKey: read('host.pub').trim(),
    ecdsaHostKey: read('ecdsa.pub').trim(),
  };
}

/** Starts PostgreSQL. */
export async function startPostgres(): Promise<DatabaseServer> {
  const { port, directory } = await allocate();
  const program = (name: string) => findProgram(name, 'postgresql');
  // PostgreSQL refuses to run as root.
  const owner = isRoot ? { uid: 65534, gid: 65534 } : undefined;
  if (owner) chownSync(directory, owner.uid, owner.gid);
  const data = join(directory, 'data');
  const init = '--no-sync --no-locale -E UTF8 --auth-local=trust --auth-host=scram-sha-256'.split(' ');
  await run(program('initdb'), ['-D', data, '-U', account.username, ...init], { cwd: directory, ...owner });
  appendFileSync(join(data, 'pg_hba.conf'), 'host all all 127.0.0.0/8 scram-sha-256\n');
  const certificate = await createCertificate(data, owner);
  const args = ['-D', data, '-h', host, '-p', `${port}`, '-k', directory, '--fsync=off', '--ssl=on'];
  const server = await launch(program('postgres'), args, {
    port,
    directory,
    owner,
    ready: 'ready to accept connections',
    stopSignal: 'SIGQUIT',
  });
  async function sql(statements: string, database = account.database) {
    const target = ['-h', directory, '-p', `${port}`, '-U', account.username, '-d', database];
    return (await run(program('psql'), ['-XAtq', ...target, '-c', statements])).stdout.trim();
  }
  await sql(`CREATE DATABASE ${account.database}`, 'postgres');
  await sql(`ALTER USER ${account.username} PASSWORD '${account.password}'`);
  return { ...server, ...account, certificate, sql };
}

/** Starts MariaDB. */
export async function startMariaDb(): Promise<DatabaseServer> {
  const { port, directory } = await allocate();
  const program = (name: string) => findProgram(name, 'mariadb-server');
  const socket = `--socket=${directory}/socket`;
  const common = [
    '--no-defaults',
    `--datadir=${directory}/data`,
    `--user=${userInfo().username}`,
    '--innodb-log-file-size=8M',
    '--skip-name-resolve',
  ];
  await run(program('mariadb-install-db'), [...common, '--skip-test-db']);
  const certificate = await createCertificate(directory);
  const tls = [`--ssl-cert=${directory}/server.crt`, `--ssl-key=${directory}/server.key`];
  const args = [...common, ...tls, socket, `--bind-address=${host}`, `--port=${port}`];
  const server = await launch(program('mariadbd'), args, { port, directory, ready: 'ready for connections' });
  async function sql(statements: string, database = account.database) {
    return (await run(program('mariadb'), ['--no-defaults', socket, '-NB', '-e', statements, database])).stdout.trim();
  }
  await sql(`CREATE DATABASE ${account.database}`, 'mysql');
  await sql(`GRANT ALL ON *.* TO ${account.username}@'${host}' IDENTIFIED BY '${account.password}'`);
  return { ...server, ...account, certificate, sql };
}

/** Installs Vault from conda-forge in the user's cache, once. Requires micromamba. */
function ensureVault(): string {
  const prefix = join(cacheHome, 'mendgate-vault', vaultVersion);
  ensureCondaEnvironment(prefix, [`vault=${vaultVersion}`]);
  return join(prefix, 'bin', 'vault');
}

/** Starts Vault in development mode, with a KV version 2 engine at `secret/`. */
export async function startVault() {
  const program = ensureVault();
  const { port, directory } = await allocate();
  const token = 'test-root';
  const args = [
    'server',
    '-dev',
    '-dev-no-store-token',
    `-dev-root-token-id=${token}`,
    `-dev-listen-address=${host}:${port}`,
  ];
  const server = await launch(program, args, { port, directory, ready: 'Root Token' });
  const address = `http://${host}:${port}`;
  /** Writes to an API path with the root token. */
  async function write(path: string, body: object): Promise<void> {
    const request = { method: 'POST', headers: { 'x-vault-token': token }, body: JSON.stringify(body) };
    const response = await fetch(`${address}/v1/${path}`, request);
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  }
  return { ...server, address, token, write };
}

/** Starts nginx with a `server` block. `tlsPort` serves the same with a certificate that expired in 2020. */
export async function startNginx(directives: string) {
  const { directory } = await allocate();
  const [port = 0, tlsPort = 0] = await findFreePorts(2);
  await createExpiredCertificate(directory);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${directory};`);
  const config = `daemon off; master_process off; pid nginx.pid; error_log stderr notice; events {}
    http { access_log off; default_type text/html; ${paths.join(' ')}
      server { listen ${host}:${port}; listen ${host}:${tlsPort} ssl;
        ssl_certificate expired.crt; ssl_certificate_key server.key; ${directives} } }`;
  writeFileSync(join(directory, 'nginx.conf'), config);
  const args = ['-p', directory, '-c', 'nginx.conf', '-e', 'stderr'];
  return {
    ...(await launch(findProgram('nginx', 'nginx-light'), args, { port, directory, ready: 'getrlimit' })),
    tlsPort,
  };
}

/** Only `openssl ca` can set past dates in every OpenSSL 3 release. */
async function createExpiredCertificate(directory: string): Promise<void> {
  await createCertificate(directory);
  writeFileSync(join(directory, 'index'), '');
  writeFileSync(
    join(directory, 'ca.cnf'),
    '[test]\ndatabase=index\nserial=serial\npolicy=any\n[any]\ncommonName=supplied\n',
  );
  const issuer = '-config ca.cnf -name test -cert server.crt -keyfile server.key -md sha256 -create_serial -outdir .';
  const subject = '-ss_cert server.crt -startdate 200101000000Z -enddate 200201000000Z -out expired.crt';
  await run('openssl', `ca -batch ${issuer} ${subject}`.split(' '), { cwd: directory });
}

/** Starts Chromium with a DevTools endpoint. Only this browser resolves `*.test`, to the loopback address. */
export async function startRemoteBrowser(): Promise<Server> {
  const { port, directory } = await allocate();
  const args = [
    '--headless',
    '--no-sandbox',
    '--no-proxy-server',
    `--remote-debugging-port=${port}`,
    `--user-data-dir=${directory}`,
    `--host-resolver-rules=MAP *.test ${host}`,
  ];
  const program = findBrowser() ?? findProgram('chromium', 'chromium');
  // Debian's command is a shell script that runs the browser as its child.
  return launch(program, args, { port, directory, ready: 'DevTools listening', isGroup: true });
}

/** Starts a Prometheus that scrapes itself as the job `self`. */
export async function startIdlePrometheus(): Promise<Server> {
  const { port, directory } = await allocate();
  const job = { job_name: 'self', scrape_interval: '1s', static_configs: [{ targets: [`${host}:${port}`] }] };
  return launchPrometheus({ port, directory }, { scrape_configs: [job] });
}

/** Starts a Prometheus that has the given samples, which are OpenMetrics lines with timestamps, and scrapes nothing. */
export async function startPrometheusWithSamples(samples: readonly string[]): Promise<Server> {
  const { port, directory } = await allocate();
  writeFileSync(join(directory, 'samples'), `${samples.join('\n')}\n# EOF\n`);
  const args = ['tsdb', 'create-blocks-from', 'openmetrics', 'samples', 'tsdb'];
  await run(findProgram('promtool', 'prometheus'), args, { cwd: directory });
  return launchPrometheus({ port, directory }, {});
}

function launchPrometheus({ port, directory }: Pick<Server, 'port' | 'directory'>, config: object): Promise<Server> {
  writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(config));
  const args = ['--config.file=prometheus.yml', `--web.listen-address=${host}:${port}`, '--storage.tsdb.path=tsdb'];
  return launch(findProgram('prometheus', 'prometheus'), args, { port, directory, ready: 'Server is ready' });
}

/** Starts a Prometheus that holds the samples of an OpenMetrics text, and scrapes nothing. */
export async function startBackfilledPrometheus(openMetrics: string): Promise<Server> {
  const { port, directory } = await allocate();
  writeFileSync(join(directory, 'samples'), openMetrics);
  writeFileSync(join(directory, 'prometheus.yml'), '{}');
  const backfill = 'tsdb create-blocks-from openmetrics samples tsdb'.split(' ');
  await run(findProgram('promtool', 'prometheus'), backfill, { cwd: directory });
  const args = ['--config.file=prometheus.yml', `--web.listen-address=${host}:${port}`, '--storage.tsdb.path=tsdb'];
  return launch(findProgram('prometheus', 'prometheus'), args, { port, directory, ready: 'Server is ready' });
}

/** Installs the npm package `prometheus-mcp`, and returns its script. */
export function ensurePrometheusMcp(): string {
  const prefix = join(cacheHome, 'mendgate-prometheus-mcp', mcpVersion);
  const marker = join(prefix, 'installed');
  if (!existsSync(marker)) {
    mkdirSync(prefix, { recursive: true });
    const options = ['--prefix', prefix, '--ignore-scripts', '--no-audit', '--before', mcpDependenciesDate];
    runInstaller('npm', ['install', ...options, `prometheus-mcp@${mcpVersion}`], prefix);
    writeFileSync(marker, '');
  }
  return join(prefix, 'node_modules/prometheus-mcp/dist/index.mjs');
}

/** Starts `prometheus-mcp` with Streamable HTTP at `/mcp`. */
export async function startPrometheusMcp(prometheusUrl: string): Promise<Server> {
  const { port, directory } = await allocate();
  // It has no option for its address, and prints nothing once it listens.
  const preload = `const { prototype } = require('node:http').Server;
    const { listen } = prototype;
    prototype.listen = function (port) { return listen.call(this, port, '${host}', () => console.log('Listening')); };
    process.env.PROMETHEUS_URL = '${prometheusUrl}';`;
  writeFileSync(join(directory, 'preload.cjs'), preload);
  const args = ['--require', './preload.cjs', ensurePrometheusMcp(), 'http', '--port', String(port)];
  return launch(process.execPath, args, { port, directory, ready: 'Listening' });
}
