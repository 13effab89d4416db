import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ScanUsage } from '../../../../../src/contracts/incidents/scan-usage.ts';
import { recheckSeconds } from '../../../../../src/core/execution/verification/schedule.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { loadItem } from '../../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { mendgate } from '../../../../support/worlds/driver.ts';
import { listMissedTargets, scoreWorld, summarizeWorlds } from '../../../../support/worlds/rates.ts';
import { type Answer, type Responder, runWorld } from '../../../../support/worlds/run.ts';
import { generateWorld, never, type World } from '../../../../support/worlds/world.ts';

const seed = 1;
const listIndexes = (length: number): number[] => Array.from({ length }, (_, index) => index);

// To see a world's measurements, run `npm run score -- verification --seed SEED --show INDEX`.
test('no wrong fix is recovered, no right one is undone, and most of those are recovered', async () => {
  const results = await Promise.all(listIndexes(24).map((index) => scoreWorld(generateWorld(seed, index), mendgate)));
  const { all } = summarizeWorlds(results);
  expect(listMissedTargets({ all })).toEqual([]);
  expect(all).toMatchObject({ otherWrong: { recovered: 0 }, right: { undone: 0 } });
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
      hasAddress: false,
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

test.each<[Answer['verdict'], RegExp]>([
  ['recovered', /useless fixes/],
  ['looks_healthy', /right fixes/],
])('a responder that always says "%s" misses a target', async (verdict, expected) => {
  const responder: Responder = async () => async () => ({
    verdict,
    action: 'keep',
    message: '',
    waitSeconds: undefined,
  });
  const results = await Promise.all(listIndexes(30).map((index) => scoreWorld(generateWorld(seed, index), responder)));
  expect(listMissedTargets(summarizeWorlds(results)).join()).toMatch(expected);
});

test('only the driver of the worlds imports the code under test', () => {
  const folder = new URL('../../../../support/worlds/', import.meta.url);
  const importsProduct = (name: string) =>
    /src\/core\/(?!platform\/)/.test(readFileSync(new URL(name, folder), 'utf8'));
  expect(readdirSync(folder).filter(importsProduct)).toEqual(['driver.ts']);
});
