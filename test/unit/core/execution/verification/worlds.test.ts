import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ScanUsage } from '../../../../../src/contracts/incidents/scan-usage.ts';
import { recheckSeconds } from '../../../../../src/core/execution/verification/schedule.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { mendgate } from '../../../../support/worlds/driver.ts';
import { checkWorld } from '../../../../support/worlds/properties.ts';
import type { Rule } from '../../../../support/worlds/rules.ts';
import { type Answer, type Responder, runWorld } from '../../../../support/worlds/run.ts';
import { generateWorld, never, type World } from '../../../../support/worlds/world.ts';

const seed = 1;
const listIndexes = (length: number): number[] => Array.from({ length }, (_, index) => index);
/** The indexes of worlds by their seed. Each has shown a different defect. */
const regressions = {
  1: [68, 85, 97, 110, 131, 171, 210, 293, 298],
  31: [229, 1139, 2154, 4018, 4088, 9689],
  32: [3099, 3175, 3509],
  33: [498],
  41: [940],
  42: [1872],
  52712: [1561, 2680, 2773, 3521],
  52711: [336],
  52713: [626, 3120],
  52714: [274, 4936],
  61901: [2786, 7845, 9194],
  70207: [560, 1070, 2444, 4433, 6249, 7240],
  70311: [288, 771, 1103, 1320, 1674, 2588, 4993, 5037, 6535, 9120],
  70413: [4321, 4926],
  70529: [464, 5722],
  84617: [1297, 2450, 2945, 3109, 3594],
};

// To see a world's measurements, run `npm run score -- verification --seed SEED --show INDEX`.
test.for(listIndexes(12))('verification is safe, live and stable in world %i', async (index) => {
  expect((await checkWorld(generateWorld(seed, index), mendgate)).violations).toEqual([]);
});

test.for(
  Object.entries(regressions).flatMap(([key, indexes]) => indexes.map((index) => ({ seed: Number(key), index }))),
)('the defect of world $index of seed $seed stays fixed', { tags: ['slow'] }, async (world) => {
  expect((await checkWorld(generateWorld(world.seed, world.index), mendgate)).violations).toEqual([]);
});

test.each(['lambda', 'ecs'] as const)(
  'six hours of measuring %s use a fraction of the paid reads',
  async (platform) => {
    const base = generateWorld(seed, 0);
    const world: World = {
      ...base,
      platform,
      fault: { symptom: 'requests', pattern: 'steady', share: 1, from: -300, to: never },
      fix: { effect: 'right', isRestore: true, strategy: 'RollingUpdate', readyAt: 2 },
      traffic: 'stops',
    };
    let loadUsage = async (): Promise<ScanUsage | undefined> => undefined;
    const responder: Responder = (ports, incident, proposal) => {
      loadUsage = async () =>
        (await loadItem(ports.store, schemas.scanUsage, keys.scanUsage(incident.tenant, incident.id)))?.value;
      return mendgate(ports, incident, proposal);
    };
    const answers = await runWorld(world, responder, ({ at }) => at > recheckSeconds);
    expect(answers.at(-1)?.at).toBeGreaterThan(recheckSeconds);
    const { metrics, searches } = (await loadUsage())?.aws ?? {};
    expect(metrics).toBeLessThan(4000);
    expect(searches).toBe(0);
  },
);

async function listBrokenRules(responder: Responder): Promise<Rule[]> {
  const results = await Promise.all(listIndexes(100).map((index) => checkWorld(generateWorld(seed, index), responder)));
  return results.flatMap(({ violations }) => violations.map(({ rule }) => rule));
}

test.each<[Answer['verdict'], Answer['action'], Rule[]]>([
  ['inconclusive', 'ask', ['recovery-missed', 'effect-misjudged']],
  ['recovered', 'keep', ['false-recovery', 'early-recovery', 'harm-missed']],
  ['worse', 'roll_back', ['right-fix-undone', 'better-state-undone']],
  ['pending', 'wait', ['no-verdict']],
])('a responder that always says "%s" fails', async (verdict, action, expected) => {
  const broken = await listBrokenRules(async () => async () => ({ verdict, action, message: '', waitSeconds: 300 }));
  expect(broken).toEqual(expect.arrayContaining(expected));
});

test('a responder that trusts one count, and ignores a failed read, is not stable', async () => {
  const broken = await listBrokenRules(async ({ evidence, clock }, { tenant }) => async () => {
    const [source] = await evidence.open({ tenant });
    const query = { namespace: 'shop', at: clock.now(), seconds: 30, budget: { calls: 1, bytes: 1, seconds: 1 } };
    const counts = await source?.countRequests?.(query).catch(() => []);
    const verdict = counts?.some(({ failedRequests }) => failedRequests > 0) ? 'no_effect' : 'recovered';
    return { verdict, action: 'keep', message: '', waitSeconds: undefined };
  });
  expect(broken).toEqual(expect.arrayContaining(['depends-on-phase', 'depends-on-read']));
});

test('only the driver of the worlds imports the code under test', () => {
  const folder = new URL('../../../../support/worlds/', import.meta.url);
  const importsProduct = (name: string) =>
    /src\/core\/(?!platform\/)/.test(readFileSync(new URL(name, folder), 'utf8'));
  expect(readdirSync(folder).filter(importsProduct)).toEqual(['driver.ts']);
});
