import { createHash } from 'node:crypto';
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { runInstaller } from '../../../conda.ts';
import { ensureGitea } from '../../../gitops/install.ts';
import { ensureGitOpsTools } from '../../../node/argo-cd.ts';
import { pythonVersion } from '../../../node/base-images.ts';
import { copyLibraries, copyProgram, copyToLayer, pushImage } from '../../../node/images.ts';
import {
  ensureCachedDirectory,
  ensureHostPackages,
  ensureNodeTools,
  ensureUnpackedPackages,
  unpackWithDependencies,
} from '../../../node/install.ts';
import { ensureCertificates } from '../partner.ts';
import { type Program, readSource } from './application.ts';
import { allApplications } from './registry.ts';

const pythonPackages = ['flask==3.1.3', 'gunicorn==27.0.1', 'psycopg2-binary==2.9.13', 'redis==8.2.1'];
const nodePackages = ['ioredis@6.2.0'];
const postgres = '/usr/lib/postgresql/15';

function buildPythonPackages(layer: string): void {
  const python = join(ensureNodeTools().python, 'bin/python3');
  const target = join(layer, 'packages');
  const options = ['--quiet', '--no-compile', '--only-binary=:all:', `--target=${target}`];
  runInstaller(python, ['-m', 'pip', 'install', ...options, ...pythonPackages]);
  // Layers have no file times, so bytecode that is validated by time would be compiled again at every start.
  const compile = ['-qf', '--invalidation-mode', 'unchecked-hash', '-s', layer, '-p', '/', target];
  runInstaller(python, ['-m', 'compileall', ...compile]);
}

function buildNode(layer: string): void {
  copyProgram(layer, process.execPath, 'node');
  runInstaller('npm', ['install', '--prefix', layer, '--no-save', '--ignore-scripts', '--no-audit', ...nodePackages]);
}

/** The layer holds an empty database, because `initdb` takes several seconds. */
function buildPostgres(layer: string): void {
  const files = ['bin/postgres', 'bin/psql', 'lib/plpgsql.so'].map((file) => join(postgres, file));
  for (const file of files) copyToLayer(layer, file);
  copyLibraries(layer, files);
  for (const path of ['/usr/share/postgresql/15/timezonesets', '/usr/share/zoneinfo/Etc'])
    cpSync(path, join(layer, path), { recursive: true, dereference: true });
  copyToLayer(layer, join(import.meta.dirname, 'shop/postgres.sh'), '/usr/bin/start-postgres');
  const scratch = mkdtempSync(join(tmpdir(), 'mendgate-initdb-'));
  chmodSync(scratch, 0o777);
  const initdb = [join(postgres, 'bin/initdb'), '-U', 'shop', '--no-locale', '--no-sync', '--wal-segsize=1', 'data'];
  runInstaller(
    'setpriv',
    ['--reuid=65534', '--regid=65534', '--clear-groups', 'env', 'TZ=Etc/UTC', ...initdb],
    scratch,
  );
  // The application uses only the database `postgres`. These are template1 and template0.
  for (const path of globSync(`${scratch}/data/base/{1,4}/[0-9]*`)) rmSync(path);
  cpSync(join(scratch, 'data'), join(layer, 'usr/share/empty-database'), { recursive: true });
  rmSync(scratch, { recursive: true });
}

/** The public images have these programs on their `PATH`, so a responder's commands may use them. */
function buildPostgresClients(layer: string): void {
  const programs = ['psql', 'pg_isready', 'pg_dump', 'reindexdb', 'vacuumdb'].map((name) => `${postgres}/bin/${name}`);
  for (const file of [...programs, '/bin/bash']) copyToLayer(layer, file, `/usr/local/bin/${basename(file)}`);
  copyToLayer(layer, '/bin/bash');
  copyLibraries(layer, [...programs, '/bin/bash']);
}

/** Likewise. The layer `blog` has their libraries. */
function buildBlogClients(layer: string): void {
  const debian = ensureUnpackedPackages(['mariadb-client', 'mariadb-client-core', 'mariadb-server']);
  for (const file of globSync('usr/bin/{mariadb-{admin,check,dump,show},myisamchk,aria_chk}', { cwd: debian }))
    copyToLayer(layer, join(debian, file), file);
  copyToLayer(layer, '/bin/bash');
  symlinkSync('php8.2', join(layer, 'usr/bin/php'));
}

function buildBooking(layer: string): void {
  const source = join(import.meta.dirname, 'travel/booking.go');
  runInstaller('env', ['CGO_ENABLED=0', 'go', 'build', '-trimpath', '-o', join(layer, 'usr/bin/booking'), source]);
}

const blogFiles = {
  'blog/wp-config.php': '/usr/share/wordpress/wp-config.php',
  'blog/mariadb.sh': '/usr/bin/start-mariadb',
  'blog/install.sh': '/usr/bin/install-site',
};

/** WordPress and MariaDB share this layer. The site is installed here, because that takes several seconds. */
function buildBlog(layer: string): void {
  const wordpress = ['wordpress', 'wordpress-theme-twentytwentythree', 'apache2', 'libapache2-mod-php', 'php-mysql'];
  unpackWithDependencies(layer, [...wordpress, 'mariadb-server', 'dash', 'coreutils', 'sed', 'grep']);
  for (const [file, path] of Object.entries(blogFiles)) copyToLayer(layer, join(import.meta.dirname, file), path);
  copyToLayer(layer, join(ensureNodeTools().layers, 'base/etc/passwd'), '/etc/passwd');
  for (const name of ['tmp', 'dev']) mkdirSync(join(layer, name), { recursive: true });
  const isolated = ['--net', '--pid', '--fork', 'env', '-i', 'PATH=/usr/sbin:/usr/bin:/bin', 'chroot', layer];
  runInstaller('unshare', [...isolated, 'install-site']);
  const unused = ['{tmp,dev,etc/mysql}', 'usr/bin/{aria_,myisam,mariadb-}*', 'usr/{share,lib/*}/perl'];
  for (const path of globSync(unused, { cwd: layer })) rmSync(join(layer, path), { recursive: true });
}

/** Gitea and PgBouncer share this layer. */
function buildForge(layer: string): void {
  unpackWithDependencies(layer, ['git', 'pgbouncer']);
  copyToLayer(layer, join(ensureGitea(), 'gitea'), '/usr/bin/gitea');
  for (const path of globSync(`${layer}/usr/{share,lib/*}/perl`)) rmSync(path, { recursive: true });
}

/** All programs of `tickets` but its database share this layer. */
function buildTickets(layer: string): void {
  const gems = ['puma', 'ruby-sinatra', 'ruby-sequel', 'ruby-pg', 'ruby-beaneater', 'ruby-dalli'];
  unpackWithDependencies(layer, [...gems, 'haproxy', 'beanstalkd', 'memcached']);
  for (const path of globSync(`${layer}/usr/{share,lib/*}/perl`)) rmSync(path, { recursive: true });
}

const ticketsFiles = ['config.ru', 'issuer.rb', 'store.rb'];

function buildTicketsCode(layer: string): void {
  for (const file of ticketsFiles) copyToLayer(layer, join(import.meta.dirname, 'tickets', file), `/srv/${file}`);
}

const buildTrust = (layer: string): void =>
  copyToLayer(layer, join(ensureCertificates(), 'ca.crt'), '/etc/partner/ca.crt');

/** Builds the layers of the applications in the user's cache, unless that was done before. Needs the network. */
export function ensureLayers() {
  const { layers } = ensureNodeTools();
  ensureHostPackages(['postgresql-15', 'prometheus', 'prometheus-alertmanager', 'openssl']);
  ensureGitOpsTools();
  const ensure = (name: string, inputs: string, build: (layer: string) => void): string =>
    ensureCachedDirectory(name, `${inputs} ${build}`, build);
  const postgresClients = ensure('postgres-clients', '', buildPostgresClients);
  return {
    base: join(layers, 'base'),
    python: [
      join(layers, 'python'),
      ensure('python-packages', pythonVersion + pythonPackages.join(), buildPythonPackages),
    ],
    node: ensure('nodejs', process.version + nodePackages.join(), buildNode),
    postgres: [ensure('postgres', readSource('shop/postgres.sh'), buildPostgres), postgresClients],
    booking: ensure('booking', readSource('travel/booking.go'), buildBooking),
    blog: [
      ensure('blog', Object.keys(blogFiles).map(readSource).join(), buildBlog),
      ensure('blog-clients', '', buildBlogClients),
    ],
    forge: [ensure('forge', ensureGitea(), buildForge), postgresClients],
    tickets: ensure('tickets', '', buildTickets),
    ticketsCode: ensure(
      'tickets-code',
      ticketsFiles.map((file) => readSource(`tickets/${file}`)).join(),
      buildTicketsCode,
    ),
    trust: ensure('trust', readFileSync(join(ensureCertificates(), 'ca.crt'), 'utf8'), buildTrust),
  };
}

/** The name under which the node pulls from the test registry. */
export const registryHost = 'registry.example.com';

/** Returns the image of another version of a program. Its tag does not show whether the version is faulty. */
export function getReleaseImage({ image }: Program, source: string): string {
  return `${image}-${createHash('sha256').update(source).digest('hex').slice(0, 7)}`;
}

/** Builds an image of a program from the given source and pushes it. */
export type PushProgram = (program: Pick<Program, 'image' | 'file'>, source: string) => Promise<void>;

/** Pushes the images that the manifests name, and returns a function that pushes other versions. */
export async function pushApplicationImages(): Promise<PushProgram> {
  const layers = ensureLayers();
  function getRuntime(file: string): [command: string, layers: string[], env: string[]] {
    if (file.startsWith('tickets/')) return ['sh', [layers.tickets, layers.ticketsCode, layers.trust], []];
    if (file.endsWith('.sh')) return ['sh', file.startsWith('blog/') ? layers.blog : layers.forge, []];
    return file.endsWith('.py')
      ? ['python3', [...layers.python, layers.trust], ['PYTHONPATH=/packages', 'PYTHONUNBUFFERED=1']]
      : ['node', [layers.node, layers.trust], []];
  }
  const push: PushProgram = async ({ image, file }, source) => {
    const layer = mkdtempSync(join(tmpdir(), 'mendgate-layer-'));
    chmodSync(layer, 0o755);
    mkdirSync(join(layer, 'app'));
    writeFileSync(join(layer, 'app', basename(file)), source);
    const [command, runtime, Env] = getRuntime(file);
    const config = { Entrypoint: [command, basename(file)], WorkingDir: '/app', Env };
    await pushImage(image, config, [layers.base, ...runtime, layer]).finally(() => rmSync(layer, { recursive: true }));
  };
  // The variables let the clients find the servers' sockets.
  const database = { Entrypoint: ['start-postgres'], StopSignal: 'SIGINT', Env: ['PGHOST=/tmp'] };
  const mariadb = { Entrypoint: ['start-mariadb'], Env: ['MYSQL_UNIX_PORT=/tmp/mysql.sock'] };
  await pushImage('shop/postgres:15', database, [layers.base, ...layers.postgres]);
  await pushImage('travel/booking:5.0.2', { Entrypoint: ['booking'] }, [layers.base, layers.booking]);
  await pushImage('blog/mariadb:10.11', mariadb, [layers.base, ...layers.blog]);
  await pushImage('forge/pgbouncer:1.18', { Entrypoint: ['/usr/sbin/pgbouncer'] }, [layers.base, ...layers.forge]);
  for (const [image, program] of [
    ['haproxy:2.6', '/usr/sbin/haproxy'],
    ['memcached:1.6', 'memcached'],
    ['beanstalkd:1.12', 'beanstalkd'],
  ] as const)
    await pushImage(`tickets/${image}`, { Entrypoint: [program] }, [layers.base, layers.tickets]);
  for (const program of allApplications.flatMap(({ programs }) => programs))
    await push(program, readSource(program.file));
  return push;
}
