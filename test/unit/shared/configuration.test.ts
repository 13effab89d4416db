import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readLayerConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { parseConfiguration } from '../../../src/shared/configuration/parse.ts';
import { resolveSetting } from '../../../src/shared/configuration/settings.ts';

const defaults = readLayerConfig('layers/default-config');
const parse = (text: string) => parseConfiguration(text, 'f.yaml', defaults);

test.for<[string, string]>([
  ['users:\n  ada:\n    role: admin', 'f.yaml:3: users.ada.role: must be one of viewer, approver, owner'],
  [
    'users:\n  ada:\n    role: owner\n    mail: a',
    'f.yaml:4: users.ada.mail: is not a known key. Use role, name, email',
  ],
  ['users:\n  Ada: {role: owner}', 'f.yaml:2: users.Ada: must be at most 64 lowercase'],
  ['users:\n  7: {role: boss}', 'f.yaml:2: users.7.role'],
  ['{\n "users": {},\n "killSwitch": {"stopped": false}\n}', 'f.yaml:3: killSwitch: is not a known key. Use '],
  ['users: {}\nusers: {}', 'f.yaml:2: Map keys must be unique'],
  ['channels:\n  a: {type: teams, tokenEnv: hunter2}', 'f.yaml:2: channels.a.tokenEnv: must be the name of an env'],
  ['channels:\n  a: {type: teams, token: hunter2}', 'f.yaml:2: channels.a.token: is not a known key'],
  ['channels:\n  a: {type: teams, tokenEnv: !env KEY}', 'f.yaml:2: Unresolved tag'],
  [
    'credentials:\n  channel-a: {type: token, valueEnv: A}\nchannels:\n  a: {type: teams, tokenEnv: B}',
    'f.yaml:4: channels.a: names a secret, but credential channel-a is already declared',
  ],
  ['settings:\n  polcy: {}', 'f.yaml:2: settings.polcy: is not a setting'],
  ['settings:\n  llm:\n    budget:\n      perDay: {usd: lots}', 'f.yaml:4: settings.llm.budget.perDay.usd: must be a'],
  ['# Nothing.\n', 'f.yaml:1: the file is empty'],
  ['- users', 'f.yaml:1: the document: must be an object'],
])('%j is refused with its line and key, and without a secret', ([text, message]) => {
  expect(() => parse(text)).toThrow(message);
  expect(() => parse(text)).not.toThrow('hunter2');
});

test('a complete setting replaces the default, so that a retention that it leaves out stays unlimited', () => {
  const { incidentRetentionDays: _, ...complete } = defaults.workflow;
  expect(resolveSetting('workflow', complete, defaults.workflow)).toEqual(complete);
  expect(resolveSetting('workflow', { maxAttempts: 2 }, defaults.workflow)).toEqual({
    ...defaults.workflow,
    maxAttempts: 2,
  });
});

test('the example in the reference is valid', () => {
  const [, example = ''] = /```yaml\n(.*?)```/s.exec(readFileSync('docs/reference/configuration.md', 'utf8')) ?? [];
  expect(parse(example).document.channels.pager).toMatchObject({ credential: 'channel-pager' });
});
