import { expect, test } from 'vitest';
import { type Route, type RouteGroup, type RouteId, routes } from '../../../../src/contracts/api/routes/registry.ts';
import { configurationReads } from '../../../../src/contracts/auth/scopes.ts';
import { sectionNames } from '../../../../src/contracts/configuration/document.ts';
import { getSection } from '../../../../src/core/configuration/sections/registry.ts';

/** The routes and whole groups that write, but have no section of the configuration document, by the reason. */
const exceptions: Record<string, (RouteId | `all of ${RouteGroup}`)[]> = {
  'works on an incident, a plan or an alert': [
    'all of changes',
    'all of dead-letters',
    'all of decisions',
    'all of demo',
    'all of diagnoses',
    'all of executions',
    'all of feedback',
    'all of investigations',
    'all of overrides',
    'all of proposals',
    'all of questions',
    'all of reviews',
    'all of service-fixes',
    'all of submissions',
    'all of temporary-changes',
    'erase-incident',
    'run-incident-command',
  ],
  'tests, checks or runs something': [
    'enhance-probe-run',
    'find-latest-release',
    'preview-silence',
    'replay-policy',
    'simulate-policy',
    'simulate-reflection',
    'start-probe-run',
    'test-channel',
    'test-cluster',
    'test-connection',
    'test-evidence-source',
    'test-llm-model',
    'test-repository',
    'test-webhook',
    'validate-runbook',
  ],
  'issues or revokes a credential': [
    'all of slack-link',
    'all of tokens',
    'create-sign-in-link',
    'create-websocket-ticket',
    'delete-session',
    'rotate-webhook-secret',
  ],
  'is content, or a draft': ['all of knowledge', 'archive-runbook', 'draft-runbook'],
  "depends on this installation's record of outcomes": ['roll-back-strategy', 'set-autonomy'],
  'is an emergency control': ['put-kill-switch'],
  'hands an organization to its own owner, who has their own document': ['all of tenants'],
};

test('every route that writes belongs to a section of the configuration document, or has a reason not to', () => {
  const listed = [...sectionNames.flatMap((name) => getSection(name).routes), ...Object.values(exceptions).flat()];
  const writing = routes.filter(({ method, auth }: Route) => method !== 'GET' && auth === 'user');
  const unlisted = writing.filter(({ id, group }) => !listed.includes(id) && !listed.includes(`all of ${group}`));
  expect(unlisted.map(({ id }) => id)).toEqual([]);
});

test('the scope that reviews a configuration adds only routes that store nothing', () => {
  const reading = routes.filter(({ method }) => method === 'GET').map(({ id }) => id);
  expect([...reading, 'replay-policy']).toEqual(expect.arrayContaining([...configurationReads]));
});
