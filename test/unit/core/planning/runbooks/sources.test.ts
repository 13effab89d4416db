import { expect, test } from 'vitest';
import { emptyGuardSettings } from '../../../../../src/contracts/config/guard.ts';
import { RunbookDefinition } from '../../../../../src/contracts/runbooks/definition.ts';
import { checkSafety } from '../../../../../src/core/actions/safety/check-safety.ts';
import { type CompileOptions, compileRunbook } from '../../../../../src/core/planning/runbooks/compile.ts';
import { loadCommandGuard } from '../../../../../src/core/policy/command-guard/guard.ts';
import { toCluster } from '../../../../unit/core/actions/safety/world.ts';

const guard = await loadCommandGuard(emptyGuardSettings);

const folder = '/var/lib/app';
const command = { run: `app-admin rotate \${{ params.folder }}` };

/** Lists the confirmations of a runbook with one step, whose parameter `folder` is given. */
async function listConfirmations(options: Partial<CompileOptions>, step: object = command, parameter = {}) {
  const fields = { connection: 'web', parameters: { folder: parameter }, steps: [{ name: 'Rotate', ...step }] };
  const plan = await compileRunbook({
    definition: RunbookDefinition.parse({ name: 'rotate', title: 'Rotate', ...fields }),
    runbook: { name: 'rotate', version: 1, reason: 'The disk is full', given: { folder }, variables: {} },
    inputs: {},
    guard,
    describeConnection: async (name) => ({ name, type: 'ssh', address: 'web.example.com', readOnly: false }),
    planAction: () => expect.unreachable(),
    ...options,
  });
  const { warnings } = checkSafety({ plan, cluster: toCluster({ objects: [] }) });
  return warnings.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message);
}

test.each<[string, Parameters<typeof listConfirmations>]>([
  ['chose its value', [{ givenBy: 'llm' }]],
  ['chose its value, and an edit repeats that', [{ givenBy: 'llm', inputs: { folder } }]],
  ['chose its resource', [{ givenBy: 'llm', resourceGivenBy: 'llm' }, command, { enum: [folder] }]],
  ['chose the value of its rollback', [{ givenBy: 'llm' }, { run: 'app-admin pause', rollback: command }]],
])('a command is confirmed in full if a model %s', async (_, args) => {
  expect(await listConfirmations(...args)).toContainEqual(
    expect.stringMatching(/app-admin rotate .*\/var\/lib\/app.* with values chosen by the LLM/),
  );
});

test.each<[string, Parameters<typeof listConfirmations>]>([
  ['a model picked from a list', [{ givenBy: 'llm' }, command, { enum: [folder, '/srv/app'] }]],
  ['a user entered', [{}]],
  ["a user entered in place of a model's", [{ givenBy: 'llm', inputs: { folder: '/srv/app' } }]],
])('a command needs no confirmation for a value that %s', async (_, args) => {
  expect(await listConfirmations(...args)).toEqual([]);
});

test('a value can turn a read into a change only in a step with a checkpoint', async () => {
  const step = { run: `sysctl \${{ params.folder }}` };
  const inputs = { folder: 'vm.drop_caches=3' };
  await expect(listConfirmations({ inputs }, step)).rejects.toThrow('only reads as it is written');
  await expect(listConfirmations({ inputs }, { ...step, checkpoint: true })).resolves.toEqual([]);
  await expect(listConfirmations({ inputs: { folder: 'vm.swappiness' } }, step)).resolves.toEqual([]);
});
