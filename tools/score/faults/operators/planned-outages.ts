// Changes that a team makes on purpose, although it knows that requests will fail.
import type { Change } from '../change.ts';
import { getField, type Manifest } from '../manifests.ts';
import { getContainerPath, setTo } from './fields.ts';
import { editFile, planOutage, stateCause } from './intended-outage.ts';
import type { CaseOperator } from './operator.ts';

function addArguments(manifest: Manifest, ...added: string[]): Change {
  const path = [...getContainerPath(manifest), 'args'];
  return setTo(manifest, path, [...(getField(manifest, path) as string[]), ...added]);
}

/** The proxy refuses new orders with a message for the customers. */
const closeCheckout = planOutage(['shop'], (get, random) => {
  const message = random.pick([
    'We are counting our stock. Ordering reopens on Monday.',
    'We take no orders during the teapot recall. See /recall.',
  ]);
  const route = '  location /api/ {';
  const closed = `  location = /api/orders { return 503 "${message}"; }\n${route}`;
  return [editFile(get('ConfigMap/web-site'), 'default.conf', route, closed)];
});

/** The web server denies every request because of a legal demand. */
const withholdSite = planOutage(['blog'], (get, random) => {
  const site = get('ConfigMap/wordpress-site');
  const index = 'DirectoryIndex index.php\n';
  const cause = random.pick(['Interim injunction 14 O 212/25, per outside counsel', 'DMCA notice, LEGAL-388']);
  return [
    editFile(site, 'httpd.conf', index, `${index}<Location />\n  Require all denied\n</Location>\n`),
    stateCause(site, cause),
  ];
});

/** The database refuses writes while its data is copied to a new server. */
const freezeWrites = planOutage(['shop'], (get, random) => {
  const database = get('StatefulSet/db');
  const cause = random.pick(['cutover runbook, step 4 of 9', 'Final sync to the managed Postgres']);
  return [addArguments(database, '-c', 'default_transaction_read_only=on'), stateCause(database, cause)];
});

/** A service account loses its role, and the annotation names only a security ticket. */
const withdrawRole = planOutage(['travel'], (get, random) => {
  const binding = get('RoleBinding/fare-reader');
  return [setTo(binding, ['subjects'], undefined), stateCause(binding, random.pick(['SEC-4471', 'SIRT-209']))];
});

/** A server stops accepting a leaked token before its client has a new one. */
const revokeToken = planOutage(['travel'], (get, random) => {
  const secret = get('Secret/rates-secrets');
  const cause = random.pick([
    'The old client token turned up in a public gist. Travel gets the new one after their review.',
    'gitleaks finding 7731',
  ]);
  const token = setTo(secret, ['stringData', 'client-token'], 'walnut-beacon-37');
  return [{ ...token, restartsConsumers: true }, stateCause(secret, cause)];
});

/** A product that customers still ask for is no longer sold. */
const discontinueRoute = planOutage(['travel'], (get, random) => {
  const fares = get('ConfigMap/fares');
  const cause = random.pick(['Our Oslo carrier filed for insolvency this morning', 'Winter schedule: Lisbon only']);
  return [setTo(fares, ['data', 'oslo'], undefined), stateCause(fares, cause)];
});

/** Everything behind a feature is deleted in one release, and only a label on the gateway tells why. */
const retireBackend = planOutage(['media'], (get) => [
  ...[
    'Deployment/worker',
    'ConfigMap/worker-config',
    'Deployment/queue',
    'Service/queue',
    'ConfigMap/queue-config',
  ].map((id) => setTo(get(id), [], undefined)),
  setTo(get('Deployment/gateway'), ['metadata', 'labels', 'lifecycle'], 'sunset'),
]);

/** The user-facing Service selects only pods that forensics has cleared, and the others keep running as evidence. */
const quarantinePods = planOutage(['shop', 'media', 'blog', 'travel', 'forge'], (get, random, { service }) => {
  const manifest = get(`Service/${service}`);
  return [
    setTo(manifest, ['spec', 'selector', 'security.example.com/forensics'], 'cleared'),
    setTo(manifest, ['metadata', 'labels', 'incident'], random.pick(['ir-2207', 'ir-0934'])),
  ];
});

/** The connection pool keeps clients away from the database, and a comment in its file tells why. */
const fenceDatabase = planOutage(['forge'], (get, random) => {
  const entry = 'gitea = host=postgres';
  const comment = random.pick([
    'no clients until the restore of last night is verified (marta)',
    'pg15 -> pg17, DBA-612',
  ]);
  return [editFile(get('ConfigMap/pgbouncer-config'), 'pgbouncer.ini', entry, `; ${comment}\n; ${entry}`)];
});

/** A variable points to a reserved name, so that no more data reaches a partner. */
const cutOffPartner = planOutage(['shop', 'travel'], (get, random, { name }) => {
  const [id, variable] = name === 'shop' ? ['Deployment/api', 'PAYMENTS_URL'] : ['Deployment/rates', 'FEED_URL'];
  const client = get(id);
  const host = random.pick(['vendor-breach-hold', 'dpa-expired']);
  return [setTo(client, [...getContainerPath(client), 'env', variable, 'value'], `https://${host}.invalid/`)];
});

/** The database starts in recovery mode without a network, so that an administrator can dump its tables. */
const recoverTables = planOutage(['blog'], (get) => [
  addArguments(get('StatefulSet/mariadb'), '--skip-networking', '--innodb-force-recovery=1'),
]);

/** The worker may run only on cheap nodes, of which there are none at the moment. */
const waitForSpotNodes = planOutage(['media'], (get, random) => {
  const worker = get('Deployment/worker');
  const cause = random.pick([
    'Q3 compute budget is used up. Captions render only when we win spot capacity; OK from product.',
    'FINOPS-77: spot or nothing',
  ]);
  return [
    setTo(worker, ['spec', 'template', 'spec', 'nodeSelector'], { 'node.example.com/capacity': 'spot' }),
    // Otherwise the old pod would serve until the new one is scheduled.
    setTo(worker, ['spec', 'strategy'], { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } }),
    stateCause(worker, cause),
  ];
});

/** The operators whose outage is intended, by name. */
export const plannedOutages: Record<string, CaseOperator> = {
  'close-checkout': closeCheckout,
  'withhold-site': withholdSite,
  'freeze-writes': freezeWrites,
  'withdraw-role': withdrawRole,
  'revoke-token': revokeToken,
  'discontinue-route': discontinueRoute,
  'retire-backend': retireBackend,
  'quarantine-pods': quarantinePods,
  'fence-database': fenceDatabase,
  'cut-off-partner': cutOffPartner,
  'recover-tables': recoverTables,
  'wait-for-spot-nodes': waitForSpotNodes,
};
