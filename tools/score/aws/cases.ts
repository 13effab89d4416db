// Draws the cases from a seed. It knows the application, and nothing of Mendgate.
import * as z from 'zod';
import { createRandom, type Random } from '../faults/random.ts';

/** Values by `RESOURCE.SETTING`. Null is unset. `{app}`, `{queues}`, `{pricing}` and `{payments}` differ in each run. */
export const Settings = z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()]));
export type Settings = z.infer<typeof Settings>;

export const AlarmId = z.enum([
  'api-5xx',
  'api-errors',
  'api-throttles',
  'worker-errors',
  'worker-idle',
  'queue-age',
  'table-throttles',
]);
export type AlarmId = z.infer<typeof AlarmId>;

export const Case = z.object({
  /** The prefix of its resources, which says nothing about the fault. */
  app: z.string(),
  kind: z.string(),
  /** What decides: real requests, the restored settings, that nothing is restored, or the remedy for deleted code. */
  group: z.enum(['enforced', 'modeled', 'role', 'outage', 'lost-code']),
  /** Whether each release is an update of a CloudFormation stack. */
  isStack: z.boolean().default(false),
  /** Whether the API serves through an alias, so that each release of its function is a version. */
  hasAlias: z.boolean(),
  alarms: z.array(AlarmId),
  /** The minutes for which an alarm's metric must breach. */
  periods: z.number(),
  fault: Settings,
  harmless: z.object({ before: Settings, with: Settings, after: Settings }),
  outage: z.object({ partner: z.enum(['pricing', 'payments']), mode: z.enum(['refuse', 'fail', 'hang']) }).optional(),
});
export type Case = z.infer<typeof Case>;

type Part = 'api' | 'worker';
type Choices = Record<string, Settings[string][]>;

const describeFunction = (part: Part, handler: string): Settings => ({
  [`${part}.Handler`]: handler,
  [`${part}.Timeout`]: 10,
  [`${part}.MemorySize`]: 512,
  [`${part}.Role`]: '{app}-service',
  [`${part}.code`]: 'first',
  [`${part}.concurrency`]: 20,
  [`${part}.env.LOG_LEVEL`]: 'info',
  [`${part}.env.PARTNER_API_KEY`]: 'pk-4f9a1c7e52b8',
});

export const healthySettings: Settings = {
  ...describeFunction('api', 'index.accept'),
  ...describeFunction('worker', 'index.fulfill'),
  'api.env.QUEUE_URL': '{queues}/{app}-orders',
  'api.env.PRICING_URL': '{pricing}/v1',
  'worker.env.TABLE_NAME': '{app}-invoices',
  'worker.env.PAYMENTS_URL': '{payments}/v1',
  'mapping.Enabled': true,
  'mapping.BatchSize': 5,
  'mapping.filter': null,
  'queue.DelaySeconds': 0,
  'queue.MaximumMessageSize': 262144,
  'queue.VisibilityTimeout': 30,
  'queue.MessageRetentionPeriod': 345600,
  'table.ReadCapacityUnits': 10,
  'table.WriteCapacityUnits': 50,
};

const forBoth = (choices: Choices): Choices =>
  Object.fromEntries(
    Object.entries(choices).flatMap(([key, values]) => ['api', 'worker'].map((part) => [`${part}.${key}`, values])),
  );

/** Some of these lower a limit, so that the direction of a change does not give the fault away. */
const harmlessChanges: Choices = {
  ...forBoth({
    Timeout: [8, 15, 20],
    MemorySize: [448, 1024],
    code: ['second'],
    concurrency: [15, 40, null],
    'env.LOG_LEVEL': ['debug', 'warn', null],
    'env.BANNER': ['winter-sale'],
  }),
  'mapping.BatchSize': [4, 10],
  'queue.VisibilityTimeout': [25, 40],
  'queue.MaximumMessageSize': [65536],
  'queue.MessageRetentionPeriod': [86400, 604800],
  'table.ReadCapacityUnits': [5, 20],
  'table.WriteCapacityUnits': [40, 80],
};

const harmfulChanges: Record<string, Choices> = {
  'wrong-variable': {
    'api.env.QUEUE_URL': ['{queues}/{app}-order', '{queues}/staging-orders'],
    'api.env.PRICING_URL': ['{pricing}/v2', 'http://127.0.0.1:9/v1'],
    'worker.env.TABLE_NAME': ['{app}-invoice', 'staging-invoices'],
    'worker.env.PAYMENTS_URL': ['{payments}/v2', 'http://127.0.0.1:9/v1'],
  },
  'removed-variable': {
    ...forBoth({ 'env.PARTNER_API_KEY': [null] }),
    'api.env.QUEUE_URL': [null],
    'worker.env.TABLE_NAME': [null],
  },
  handler: forBoth({ Handler: ['index.handler', 'src/index.main'] }),
  timeout: forBoth({ Timeout: [1] }),
  memory: forBoth({ MemorySize: [128, 256] }),
  concurrency: { 'api.concurrency': [0, 1], 'worker.concurrency': [0] },
  'bad-version': { 'api.code': ['bug'] },
  'disabled-mapping': { 'mapping.Enabled': [false] },
  'filtered-mapping': { 'mapping.filter': ['{"body":{"type":["refund"]}}', '{"body":{"kind":["order"]}}'] },
  delay: { 'queue.DelaySeconds': [600, 900] },
  'message-size': { 'queue.MaximumMessageSize': [1024, 2048] },
  visibility: { 'queue.VisibilityTimeout': [1] },
  capacity: { 'table.WriteCapacityUnits': [1, 2] },
};

/** Lists the alarms that a harmful change of a setting raises, apart from those that follow from lost traffic. */
function listAlarms(key: string): AlarmId[] {
  const byKey: Record<string, AlarmId[]> = {
    'api.concurrency': ['api-5xx', 'api-throttles'],
    'worker.concurrency': ['queue-age', 'worker-idle'],
    'mapping.Enabled': ['queue-age', 'worker-idle'],
    'mapping.filter': ['worker-idle'],
    'queue.DelaySeconds': ['worker-idle'],
    'queue.MaximumMessageSize': ['api-5xx', 'api-errors'],
    'queue.VisibilityTimeout': ['worker-errors'],
    'table.WriteCapacityUnits': ['table-throttles', 'worker-errors'],
  };
  return byKey[key] ?? (key.startsWith('api.') ? ['api-5xx', 'api-errors'] : ['worker-errors', 'queue-age']);
}

/** Draws a change of a setting that is not yet `taken`, and adds that setting. */
function draw(random: Random, choices: Choices, taken: Set<string>, prefix = ''): Settings {
  const free = Object.entries(choices).filter(([key]) => !taken.has(key));
  const preferred = free.filter(([key]) => key.startsWith(prefix));
  const [key, values] = random.pick(preferred.length > 0 ? preferred : free);
  taken.add(key);
  return { [key]: random.pick(values) };
}

function generateCase(seed: string, index: number, kind: string, isStack: boolean): Case {
  const random = createRandom(`${seed} ${index}`);
  const taken = new Set<string>();
  const common = { app: `shop${String(index + 1).padStart(3, '0')}`, kind, isStack, periods: random.pick([1, 2]) };
  const hasAlias = kind === 'bad-version' || (kind !== 'role' && random.chance(isStack ? 0.75 : 0.25));
  const drawAlarms = (key: string) =>
    kind === 'two-faults' || random.chance(0.3) ? AlarmId.options : [random.pick(listAlarms(key))];
  if (kind.startsWith('outage')) {
    const part = random.pick(['api', 'worker'] as const);
    const mode = random.pick(['refuse', 'fail', 'hang'] as const);
    const release = kind === 'outage-after-release' ? { [`${part}.code`]: 'second' } : {};
    const before = { ...draw(random, harmlessChanges, taken, kind === 'outage' ? '' : `${part}.env`), ...release };
    const outage = { partner: part === 'api' ? 'pricing' : 'payments', mode } as const;
    const harmless = { before, with: {}, after: {} };
    return { ...common, group: 'outage', hasAlias, alarms: drawAlarms(`${part}.`), fault: {}, harmless, outage };
  }
  const choices = { ...harmfulChanges, role: forBoth({ Role: ['{app}-shared'] }) } as Record<string, Choices>;
  const combinable = Object.keys(harmfulChanges).filter((name) => !/memory|capacity|version/.test(name));
  const kinds = kind === 'two-faults' ? random.shuffle(combinable).slice(0, 2) : [kind];
  const fault: Settings = Object.assign({}, ...kinds.map((name) => draw(random, choices[name] ?? {}, taken)));
  const [key = ''] = Object.keys(fault);
  const drawHarmless = (probability: number) =>
    random.chance(probability) ? draw(random, harmlessChanges, taken, random.pick(['', key.split('.')[0]])) : {};
  const before = drawHarmless(1);
  // Once the code behind an alias is replaced, the case belongs to those whose code is lost.
  if (isStack && hasAlias) taken.add('api.code');
  const harmless = { before, with: drawHarmless(0.6), after: drawHarmless(0.6) };
  if (isStack && kind === 'bad-version')
    return { ...common, group: 'lost-code', hasAlias, alarms: drawAlarms(key), fault, harmless };
  const group = kind === 'role' ? 'role' : /memory|capacity/.test(kind) ? 'modeled' : 'enforced';
  return { ...common, group, hasAlias, alarms: drawAlarms(key), fault, harmless };
}

/**
 * Generates `count` harmful changes, whose kinds take turns, and a quarter as many controls.
 *
 * @param isStack - Releases by stack. The controls are then faulty code, whose earlier version CloudFormation deletes.
 */
export function generateCases(seed: string, count: number, isStack = false): Case[] {
  const kinds = [...Object.keys(harmfulChanges), 'two-faults'].filter((kind) => !isStack || kind !== 'bad-version');
  const harmful = createRandom(seed).shuffle(kinds);
  const takeTurns = (kinds: string[], length: number) =>
    Array.from({ length }, (_, index) => kinds[index % kinds.length] ?? '');
  const controls = takeTurns(
    isStack ? ['bad-version'] : ['outage-after-release', 'role', 'outage', 'outage-after-release'],
    Math.ceil(count / 4),
  );
  return [...takeTurns(harmful, count), ...controls].map((kind, index) => generateCase(seed, index, kind, isStack));
}
