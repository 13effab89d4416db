// A converted record can be valid and still mean something else. These tests ask the code that uses each record.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readDefaultConfig, readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import { openDatabase } from '../../../../src/adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../../src/adapters/store/sqlite/store.ts';
import { withActualAutonomy } from '../../../../src/core/learning/autonomy-decisions.ts';
import { loadContext } from '../../../../src/core/llm/client.ts';
import { buildReplacements } from '../../../../src/core/migrations/migrate.ts';
import type { Item } from '../../../../src/core/platform/ports/storage.ts';
import { keys } from '../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../src/core/platform/store/schemas.ts';
import { createSettingsReader } from '../../../../src/core/platform/store/settings.ts';
import { mayBeIrreversible } from '../../../../src/shared/remediation/irreversible-actions.ts';
import { createTempDir } from '../../../support/process/run-cli.ts';
import { action } from '../policy/situations.ts';

const layer = join(import.meta.dirname, '../../../../layers/default-config');
const defaults = readLayerConfig(layer);
const [tenant, now] = ['acme', '2027-01-08T12:00:00.000Z'];

async function migrate(format: number, ...records: Omit<Item, 'v' | 'rev'>[]) {
  const items = records.map((record) => ({ ...record, v: 1, rev: 1 }));
  const [original, store] = [createSqliteStore(openDatabase(':memory:')), createSqliteStore(openDatabase(':memory:'))];
  for (const target of [original, store]) await target.write(items.map((put) => ({ put, when: 'absent' })));
  const warnings: string[] = [];
  for (const item of items) {
    const replacements = await buildReplacements(store, item, {
      format,
      original,
      warn: (text) => warnings.push(text),
      now,
    });
    await store.write(replacements.map(({ write }) => write));
  }
  return { store, warnings, settings: createSettingsReader(store, defaults) };
}

const saved = (name: string, document: object, version = 1) => ({
  ...keys.setting(tenant, name, version),
  type: 'SETTING',
  body: { tenant, name, version, document, sha256: 'a', by: 'ada', at: now } as Item['body'],
});

const { irreversible_actions_except: _, ...earlierPolicy } = defaults.policy;
const format4List = [
  ...['fix.undo', 'rds.grow-storage', 'sqs.redrive', 'job.delete', 'job.recreate', 'node.drain', 'pod.delete'],
  ...['pod.evict', 'pvc.expand', 'pvc.set-class', 'runbook.*'],
];
const format6List = [...format4List, 'object.delete', 'command.run'];
const probes = ['node.drain', 'object.delete', 'of.a-later-release'];

describe('the actions that may be irreversible', () => {
  test.each([
    ['the default of format 4', 4, format4List, probes],
    ['the default of format 6', 6, format6List, probes],
    ['a shorter list of format 4', 4, format4List.filter((id) => id !== 'pod.evict'), ['node.drain']],
    ['a list of format 6 without its two new actions', 6, format4List, ['node.drain']],
    ['an empty list', 4, [], []],
  ])('keep the meaning of %s', async (_, format, listed, allowed) => {
    const { settings } = await migrate(format, saved('policy', { ...earlierPolicy, irreversible_actions: listed }));
    const policy = (await settings.read(tenant, 'policy')).value;
    expect(probes.filter((id) => mayBeIrreversible(policy, id))).toEqual(allowed);
  });

  test('are all of them in a file that copies an earlier default, unless it names exceptions', () => {
    const policy = { ...earlierPolicy, irreversible_actions: format4List };
    expect(mayBeIrreversible(policy, 'object.delete')).toBe(true);
    expect(mayBeIrreversible({ ...policy, irreversible_actions_except: [] }, 'object.delete')).toBe(false);
    const excepting = { ...defaults.policy, irreversible_actions_except: ['object.delete'] };
    expect(probes.filter((id) => mayBeIrreversible(excepting, id))).toEqual(['node.drain', 'of.a-later-release']);
  });
});

test('a renamed action stays disabled, and stays in the rules that name it', async () => {
  const rule = { id: 'queues', band: 'REVIEW', when: "plan.action == 'sqs.restore-settings'" };
  const { settings } = await migrate(
    4,
    saved('guardrails', { ...defaults.guardrails, disabledActions: ['lambda.restore-concurrency'] }),
    saved('policy', { ...earlierPolicy, conditions: [rule], order: [rule.id] }),
  );
  expect((await settings.read(tenant, 'guardrails')).value.disabledActions).toEqual(['lambda.set-concurrency']);
  expect((await settings.read(tenant, 'policy')).value.conditions[0]?.when).toBe("plan.action == 'sqs.set-attributes'");
});

test('a notice lists the waivers in the latest version, which no longer approve anything', async () => {
  const autonomy = (alwaysSafe: object[], version: number) =>
    saved('autonomy', { ...defaults.autonomy, mayWaiveDefaultBand: false, alwaysSafe }, version);
  const { settings, warnings } = await migrate(4, autonomy([{ action: 'pod.evict' }], 1), autonomy([{ action }], 2));
  expect((await settings.read(tenant, 'autonomy')).value).toEqual(defaults.autonomy);
  expect((await settings.read(tenant, 'policy')).stamp.version).toBe(0);
  expect(warnings).toEqual([expect.stringMatching(`alwaysSafe was removed: write an approval rule.*${action}`)]);
});

test('a grant of autonomy stays in force', async () => {
  const counts = { attempts: 9, successes: 9, mitigations: 0, failures: 0, unknown: 0, recurrences: 0, rejections: 0 };
  const scope = { level: 'namespace', cluster: 'prod', namespace: 'shop' };
  const autonomy = { status: 'granted', by: 'ada', at: now, reason: 'granted by ada' };
  const body = {
    ...{
      id: 's',
      tenant,
      dataset: 'live',
      cause: 'pod.oom',
      name: action,
      scope,
      version: 1,
      counts: { ...counts, edits: 0 },
      autonomy,
    },
    ...{ weights: { good: 9, bad: 0, at: now }, durations: [], results: [], recent: [], connections: [], fixes: [] },
    updatedAt: now,
  };
  const key = keys.strategy(tenant, 's');
  const { store } = await migrate(4, { ...key, type: 'STRATEGY', body });
  const { value } = await requireItem(store, schemas.strategy, key, 'the strategy');
  expect((await withActualAutonomy(store, value)).autonomy).toMatchObject({ status: 'granted', by: 'ada' });
});

test('a file with a removed field is refused with its replacement, and one without a new field gets its default', () => {
  const folder = createTempDir();
  const { minRequests, ...recovery } = defaults.recovery;
  writeFileSync(join(folder, 'recovery.json'), JSON.stringify({ ...recovery, gapFactor: 2 }));
  expect(() => readDefaultConfig(folder, layer)).toThrow(/recovery\.gapFactor was removed: .*minRequests/);
  writeFileSync(join(folder, 'recovery.json'), JSON.stringify(recovery));
  expect(readDefaultConfig(folder, layer).config.recovery.minRequests).toBe(minRequests);
});

test.each([
  ['the defaults get the new ones', { threshold: 3, windowSeconds: 3600 }, { threshold: 2, windowSeconds: 604_800 }],
  ["a team's own values stay", { threshold: 10, windowSeconds: 900 }, { threshold: 10, windowSeconds: 900 }],
])('in the flapping setting, %s', async (_, earlier, expected) => {
  const flapping = { ...earlier, quietSeconds: 600 };
  const { settings } = await migrate(6, saved('suppression', { ...defaults.suppression, flapping }));
  const { value } = await settings.read(tenant, 'suppression');
  expect(value.flapping).toEqual({ ...expected, quietSeconds: 600 });
});

test("a version that a server copied from its default file stays the deployment's, and lets nobody approve alone", async () => {
  const copy = saved('workflow', { ...defaults.workflow, maxAttempts: 7, singleApprover: true });
  const body = { ...copy.body, by: 'start', isDeployed: true, deployedSha256: 'a' };
  const { store, settings } = await migrate(6, { ...copy, body });
  expect((await settings.read(tenant, 'workflow')).value).toEqual({ ...defaults.workflow, maxAttempts: 7 });
  expect((await store.get(copy))?.body.by).toBe('(deployment)');
});

test('a saved llm setting keeps only the prices that its owner changed or added', async () => {
  const own = {
    'gpt-4o': { input: 2, output: 10 },
    'claude-opus-5-5': { input: 4, output: 20, cacheRead: 0.1 },
    'qwen2.5': { input: 0, output: 0 },
  };
  const earlier = {
    'gpt-4.1': { input: 2, output: 8 },
    'global.anthropic.claude-sonnet-5-5': { input: 2, output: 10 },
  };
  const { settings } = await migrate(6, saved('llm', { ...defaults.llm, prices: { ...earlier, ...own } }));
  expect((await settings.read(tenant, 'llm')).value.prices).toEqual(own);
});

describe('the prompts and tasks of format 6', () => {
  const summary = [
    'Summarize an incident for an engineer who did not follow it. Use only the sources in the input.',
    'Write in German.',
  ].join('\n');
  const planning = [
    'With `answer`, report the root cause and recommend one plan. An on-call engineer reads your `title` first, checks your evidence and',
    '- `plan`: the whole remedy, in order, as for `propose`. Every fix is a plan, whoever runs it: a user runs the steps that Mendgate may not,',
    'Never scale the ledger.',
  ].join('\n');

  test("give the model the present instructions and all of the team's own", async () => {
    const prompts = { ...defaults.prompts, investigation: 'Think of DNS first.', planning, summary };
    const llm = { ...defaults.llm, tasks: { ...defaults.llm.tasks, summary: defaults.llm.tasks.triage } };
    const { store, settings } = await migrate(6, saved('prompts', prompts), saved('llm', llm));
    const model = { models: { cheap: ['small'], strong: ['large'] }, complete: () => expect.unreachable() };
    const context = await loadContext(
      { store, settings, llm: model, clock: { now: () => now } },
      { tenant, incident: 'a', task: 'investigation', prompts: ['investigation', 'planning'] },
    );
    const system = context.ok ? context.value.system : '';
    for (const part of [
      'Think of DNS first.',
      defaults.prompts.planning.trim(),
      'Never scale the ledger.',
      'in German',
    ])
      expect(system).toContain(part);
    expect(system).not.toMatch(/`propose`|Summarize an incident|You triage/);
  });

  test('are refused in a file that still has the summary, with its replacement', () => {
    const folder = createTempDir();
    mkdirSync(join(folder, 'prompts'));
    writeFileSync(join(folder, 'prompts', 'summary.md'), summary);
    expect(() => readDefaultConfig(folder, layer)).toThrow('move its instructions to the prompts planning and triage');
  });
});
