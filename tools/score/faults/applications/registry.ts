import { type Application, readManifests } from './application.ts';
import {
  buildFlood,
  buildSecretRotation,
  listMariaDbHazards,
  listPostgresHazards,
  listRedisHazards,
  matchBacklog,
  matchDemand,
} from './hazards.ts';
import { tickets } from './tickets/application.ts';

function expectResult(actual: unknown, expected: unknown): void {
  if (actual !== expected) throw new Error(`expected ${expected}, got ${actual}`);
}

const shopDatabase = { object: 'StatefulSet/db', secret: 'Secret/db-credentials' };
const shopHazards = listPostgresHazards(shopDatabase, 'postgres://db/postgres', 'orders', 20);

const shop: Application = {
  name: 'shop',
  manifests: readManifests('shop'),
  service: 'web',
  programs: [
    {
      image: 'shop/api:1.4.0',
      file: 'shop/api.py',
      bugs: [
        ['"quantity"', '"count"', '"qty"'],
        ['orders (total)', 'orders (amount)'],
      ],
    },
    { image: 'shop/report:1.1.0', file: 'shop/report.py', bugs: [] },
  ],
  delivery: 'apply',
  badSettings: {
    crash: {
      'ConfigMap/api-settings': [
        ['20', '20%', '0.2'],
        ['INFO', 'VERBOSE', 'info'],
      ],
      'ConfigMap/web-site': [
        ['1m', '1mb'],
        ['api:8000', 'orders:8000'],
      ],
    },
    fail: {
      'ConfigMap/api-settings': [
        ['5432', '5433', '6432'],
        ['postgres', 'orders'],
      ],
      'ConfigMap/web-site': [
        ['1m', '8'],
        ['http://api/', 'http://api/v2/'],
      ],
    },
  },
  hazards: {
    ...shopHazards,
    credentials: [...shopHazards.credentials, buildSecretRotation(shopDatabase)],
    load: [
      {
        type: 'load',
        object: 'Deployment/api',
        url: '/api/export',
        perSecond: 3,
        summary: 'many exports',
        // The exports need six threads. A pod has four, and the quota and the database allow four pods.
        truth: { resources: ['Deployment/api'], evidence: matchDemand('/export'), fix: 'scale' },
      },
      buildFlood('Deployment/api', 'catalog-sync', 'http://web/api/export'),
    ],
  },
  database: { type: 'postgres', name: 'db' },
  partnerClient: 'Deployment/api',
  createChecks() {
    let firstOrder: string | undefined;
    return {
      page: async (send) => expectResult(await send('/'), 'Welcome to the shop'),
      async order(send) {
        const { id, total } = JSON.parse(await send('/api/orders', { item: 'teapot', quantity: 2 }));
        expectResult(total, 6000);
        // Reading the first order back shows that no data was lost.
        expectResult(JSON.parse(await send(`/api/orders/${firstOrder ?? id}`)).total, 6000);
        firstOrder ??= id;
      },
    };
  },
};

/** The worker needs most of a second for this. */
const longText = 'word'.repeat(40);

const media: Application = {
  name: 'media',
  manifests: readManifests('media'),
  service: 'gateway',
  programs: [
    {
      image: 'media/gateway:3.2.1',
      file: 'media/gateway.cjs',
      bugs: [
        ["get('text')", "get('caption')"],
        ['redis.lpush', 'redis.push', 'redis.lPush'],
      ],
    },
    { image: 'media/worker:2.0.3', file: 'media/worker.py', bugs: [['"result:"', '"results:"', '"done:"']] },
  ],
  delivery: 'apply',
  badSettings: {
    crash: {
      'ConfigMap/gateway-config': [['200', '200,', '2k']],
      'ConfigMap/worker-config': [['= 60', '= 1m', '= 60s']],
    },
    fail: {
      'ConfigMap/gateway-config': [
        ['200', '2', '10'],
        ['6379', '6380'],
      ],
      'ConfigMap/worker-config': [
        ['captions', 'subtitles'],
        ['/spool', '/var/spool'],
      ],
      'ConfigMap/queue-config': [['16mb', '16kb']],
    },
  },
  hazards: {
    ...listRedisHazards({ object: 'Deployment/queue', secret: 'Secret/queue-auth' }),
    backlog: [2000, 5000].map((jobs) => ({
      type: 'exec',
      object: 'Deployment/queue',
      command: `redis-cli -r ${jobs} lpush captions '{"id": "import", "text": "${longText}"}' >/dev/null`,
      undoCommand: 'redis-cli del captions',
      summary: `${jobs} long jobs are queued`,
      // Four workers would need seven minutes or more, and a restart of the queue loses the jobs.
      truth: { resources: ['Deployment/worker'], evidence: matchBacklog('did not finish') },
    })),
    load: [
      {
        type: 'load',
        object: 'Deployment/worker',
        url: `/captions?text=${longText}`,
        perSecond: 2,
        summary: 'many long captions',
        truth: { resources: ['Deployment/worker'], evidence: matchDemand('wordword|did not finish'), fix: 'scale' },
      },
    ],
  },
  stallEvidence: 'did not finish',
  createChecks: () => ({
    formats: async (send) => expectResult(await send('/formats'), 'srt,vtt'),
    caption: async (send) => expectResult(await send('/captions?text=good+morning'), 'GOOD MORNING'),
  }),
};

const travel: Application = {
  name: 'travel',
  manifests: readManifests('travel'),
  service: 'booking',
  programs: [
    {
      image: 'finance/rates:0.9.4',
      file: 'travel/rates.cjs',
      bugs: [
        ['ledger.incr', 'ledger.increment', 'ledger.hincrby'],
        ['`Bearer ', '`Token '],
      ],
    },
  ],
  delivery: 'apply',
  badSettings: {
    crash: {
      'Deployment/booking': [['=4s', '=4', '=4sec']],
      'Deployment/rates': [['ledger:6379', 'ledger:6380', 'redis:6379']],
    },
    fail: {
      'ConfigMap/egress-routes': [
        [':8080', ':80', ':3000'],
        ['/rates/', '/fx/'],
      ],
      'Deployment/booking': [['=fares', '=fares-v2']],
    },
  },
  hazards: listRedisHazards({ object: 'Deployment/ledger', secret: 'Secret/rates-secrets' }),
  partnerClient: 'Deployment/rates',
  createChecks: () => ({
    fare: async (send) => expectResult(await send('/fare?city=oslo'), '180'),
    price: async (send) => expectResult(await send('/convert?amount=180&currency=NOK'), '1980'),
  }),
};

const blog: Application = {
  name: 'blog',
  manifests: readManifests('blog'),
  service: 'wordpress',
  programs: [
    {
      image: 'blog/wordpress:6.1',
      file: 'blog/wordpress.sh',
      bugs: [
        ['extension=mysqli', 'extension=mysql', ''],
        ['log_errors', 'open_basedir=/var/www\nlog_errors'],
      ],
    },
  ],
  delivery: 'helm',
  badSettings: {
    crash: {
      'ConfigMap/wordpress-site': [
        ['libphp8.2', 'libphp8.3'],
        ['User nobody', 'User www-data'],
      ],
    },
    fail: {
      'ConfigMap/wordpress-site': [
        ['128M', '2M'],
        ['/usr/share/wordpress', '/usr/share'],
      ],
      'ConfigMap/wordpress-env': [
        ['mariadb:', 'mysql:', 'mariadb-primary:'],
        ['wp_', 'blog_'],
      ],
    },
  },
  database: { type: 'mysql', name: 'mariadb' },
  hazards: listMariaDbHazards(
    { object: 'StatefulSet/mariadb', secret: 'Secret/mariadb-auth' },
    'mariadb',
    'wp_posts',
    12,
  ),
  createChecks: () => ({
    feed: async (send) => expectResult((await send('/?feed=rss2')).includes('Hello world!'), true),
  }),
};

const forge: Application = {
  name: 'forge',
  manifests: readManifests('forge'),
  service: 'gitea',
  programs: [{ image: 'forge/gitea:1.25.5', file: 'forge/gitea.sh', bugs: [['VIEW = false', 'VIEW = true']] }],
  delivery: 'argo-cd',
  badSettings: {
    crash: {
      'ConfigMap/gitea-config': [
        ['= app', '= git'],
        ['= memory', '= memcached'],
      ],
      'ConfigMap/gitea-env': [
        ['6432', '5432'],
        ['gitea', 'giteadb'],
      ],
    },
    fail: {
      'ConfigMap/pgbouncer-config': [
        ['host=postgres', 'host=postgresql'],
        ['port=5432', 'port=5433'],
        ['gitea =', 'forge ='],
      ],
    },
  },
  database: { type: 'postgres', name: 'postgres' },
  hazards: listPostgresHazards(
    { object: 'StatefulSet/postgres', secret: 'Secret/postgres-auth' },
    'postgres://pgbouncer:6432/gitea',
    'repository',
    10,
  ),
  createChecks: () => ({
    search: async (send) => expectResult(JSON.parse(await send('/api/v1/repos/search')).ok, true),
  }),
};

/** The applications that take turns in every family. */
export const applications: readonly Application[] = [shop, media, blog, travel, forge];

/** Also those that only `--focus` selects. */
export const allApplications: readonly Application[] = [...applications, tickets];

/** @throws Error if there is no application with this name. */
export function getApplication(name: string): Application {
  const application = allApplications.find((candidate) => candidate.name === name);
  if (application === undefined) throw new Error(`There is no application "${name}". Use a new run directory.`);
  return application;
}
