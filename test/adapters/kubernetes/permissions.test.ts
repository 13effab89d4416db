import { describe, expect, test } from 'vitest';
import {
  dryRunPermissions,
  executorPermissions,
  type RbacRule,
  readerPermissions,
} from '../../../src/adapters/kubernetes/permissions.ts';
import { kinds } from '../../../src/contracts/kubernetes/core.ts';

const isAllowed = (rules: readonly RbacRule[], verb: string, group: string, resource: string): boolean =>
  rules.some((rule) => rule.apiGroup === group && rule.resources.includes(resource) && rule.verbs.includes(verb));
const listVerbs = (rules: readonly RbacRule[]): string[] => [...new Set(rules.flatMap(({ verbs }) => verbs))].sort();

describe.each([
  ['reader', readerPermissions, ['get', 'list']],
  ['dryRun', dryRunPermissions, ['create', 'get', 'list', 'patch']],
  ['executor', executorPermissions, ['get', 'list', 'patch']],
])('%s', (_role, rules, verbs) => {
  test.each(Object.entries(kinds))('can get and list %s', (_kind, { group, plural }) => {
    expect(isAllowed(rules, 'get', group, plural)).toBe(true);
    expect(isAllowed(rules, 'list', group, plural)).toBe(true);
  });
  test('has no other verbs, wildcards or access to Secrets', () => {
    expect(listVerbs(rules)).toEqual(verbs);
    expect(JSON.stringify(rules)).not.toMatch(/\*|secrets/);
  });
});

test('only remediation targets can be patched, and only the dry-run identity can create Pods', () => {
  const patched = executorPermissions
    .filter(({ verbs }) => verbs.includes('patch'))
    .flatMap(({ resources }) => resources);
  expect(patched).toEqual(['deployments', 'statefulsets', 'daemonsets', 'services']);
  expect(isAllowed(dryRunPermissions, 'create', '', 'pods')).toBe(true);
  expect(isAllowed(executorPermissions, 'create', '', 'pods')).toBe(false);
});
