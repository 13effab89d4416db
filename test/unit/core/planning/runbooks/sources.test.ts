import { expect, test } from 'vitest';
import { emptyGuardSettings } from '../../../../../src/contracts/config/guard.ts';
import { RunbookDefinition } from '../../../../../src/contracts/runbooks/definition.ts';
import { checkSafety } from '../../../../../src/core/actions/safety/check-safety.ts';
import { compileRunbook } from '../../../../../src/core/planning/runbooks/compile.ts';
import { loadCommandGuard } from '../../../../../src/core/policy/command-guard/guard.ts';
import { toCluster } from '../../../../unit/core/actions/safety/world.ts';

const guard = await loadCommandGuard(emptyGuardSettings);

test.each<[string, 'llm' | undefined, object, string[]]>([
  [
    'a model chose',
    'llm',
    {},
    [expect.stringMatching(/app-admin rotate .*\/var\/lib\/app.* with values chosen by the LLM/)],
  ],
  ['a model picked from a list', 'llm', { enum: ['/var/lib/app', '/tmp/app'] }, []],
  ['a user entered', undefined, {}, []],
])('the confirmations of a command with a value that %s', async (_, givenBy, folder, expected) => {
  const steps = [{ name: 'Clean up', run: `app-admin rotate \${{ params.folder }}` }];
  const plan = await compileRunbook({
    definition: RunbookDefinition.parse({
      name: 'clean',
      title: 'Clean',
      connection: 'web',
      parameters: { folder },
      steps,
    }),
    runbook: {
      name: 'clean',
      version: 1,
      reason: 'The disk is full',
      given: { folder: '/var/lib/app' },
      variables: {},
    },
    inputs: {},
    givenBy,
    guard,
    describeConnection: async (name) => ({ name, type: 'ssh', address: 'web.example.com', readOnly: false }),
    planAction: () => expect.unreachable(),
  });
  const { warnings } = checkSafety({ plan, cluster: toCluster({ objects: [] }) });
  expect(warnings.filter(({ needsConfirmation }) => needsConfirmation).map(({ message }) => message)).toEqual(expected);
});
