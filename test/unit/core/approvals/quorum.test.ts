// Who counts toward the approvals of a plan, and when one approver is enough.
import { expect, test } from 'vitest';
import { readLayerConfig } from '../../../../src/adapters/filesystem/default-config.ts';
import type { User } from '../../../../src/contracts/auth/user.ts';
import { copyAsJson } from '../../../../src/contracts/common/json.ts';
import type { Proposal } from '../../../../src/contracts/remediation/remediation.ts';
import {
  assessQuorum,
  findOnlyApprover,
  forecastBlocker,
  isSingleApprover,
  loadRoster,
  type Roster,
  waiveQuorum,
} from '../../../../src/core/approvals/quorum.ts';
import { buildOwnerWrites, recordApproverGroups } from '../../../../src/core/platform/access/auth/owners.ts';
import type { SingleSignOn } from '../../../../src/core/platform/ports/sign-on.ts';
import { indexes, keys } from '../../../../src/core/platform/store/keys.ts';
import { createItem, schemas, toItem } from '../../../../src/core/platform/store/schemas.ts';
import { createModelStore } from '../../../support/port-contracts/store/model.ts';
import { buildApprovalRequest } from './fixtures.ts';

const { workflow } = readLayerConfig('layers/default-config');
const request = buildApprovalRequest({ requiredApprovals: 2 });
const { tenant, incident, remediation, openedAt } = request;
const proposal = { tenant, incident, remediation, plan: { action: { risk: 'high' } } } as Proposal;
const buildUser = (id: string): User => ({ id, tenant, name: id, roles: ['approver'] });
const [ada, bob] = [buildUser('ada'), buildUser('bob')];
const viewer: User = { ...bob, roles: ['viewer'] };
const invited: User = { ...bob, accessChanges: [{ by: 'ada', at: '2026-01-01T00:00:00.000Z' }] };
const email = 'bob@example.com';
const roster: Roster = { approvers: [ada], onlyApprover: undefined, isSingleApproverOn: false, hasSelfSignIn: true };

async function storeTeam(users: User[], singleApprover?: boolean) {
  const store = createModelStore();
  await store.write(users.map((user) => createItem(schemas.user, keys.user(tenant, user.id), user)));
  if (singleApprover === undefined) return store;
  const document = copyAsJson({ ...workflow, singleApprover });
  const setting = { tenant, name: 'workflow', version: 1, document, sha256: '', by: 'ada', at: openedAt };
  await store.write([createItem(schemas.setting, keys.setting(tenant, 'workflow', 1), setting)]);
  return store;
}

test.for<[string, User[], boolean | undefined, string | undefined, boolean]>([
  ['was and is the only approver', [ada, viewer], true, 'ada', true],
  ['has not saved the setting', [ada], undefined, 'ada', false],
  ['has turned the mode off', [ada], false, 'ada', false],
  ['has a second approver now', [ada, bob], true, 'ada', false],
  ['had a second approver then', [ada], true, undefined, false],
  ['is not the only approver', [bob], true, 'bob', false],
])('whether Ada approves alone if she %s', async ([, users, isOn, onlyApprover, expected]) => {
  expect(await isSingleApprover(await storeTeam(users, isOn), { ...request, onlyApprover }, 'ada')).toBe(expected);
});

const isAdaAlone = (store: Parameters<typeof isSingleApprover>[0]) =>
  isSingleApprover(store, { ...request, onlyApprover: 'ada' }, 'ada');

test.for<[string, User[], User]>([
  ['added', [ada], bob],
  ['promoted', [ada, viewer], bob],
  ['invited as an owner', [ada], { ...bob, roles: ['owner'] }],
])('an approver who was just %s counts before the index has the change', async ([, users, user]) => {
  const store = await storeTeam(users, true);
  const outdated = await store.queryIndex({ list: indexes.users(tenant) });
  const key = keys.user(tenant, user.id);
  const rev = (await store.get(key))?.rev;
  const put = toItem(schemas.user, key, (rev ?? 0) + 1, user);
  await store.write([{ put, when: rev ?? 'absent' }, ...(await buildOwnerWrites(store, user, false))]);
  expect(await isAdaAlone({ ...store, queryIndex: async () => outdated })).toBe(false);
});

test('the members of a group count as approvers before they have signed in', async () => {
  const store = await storeTeam([ada], true);
  await store.write([createItem(schemas.owners, keys.owners(tenant), { tenant, users: ['ada'] })]);
  const results = [];
  for (const role of ['approver', 'viewer', 'owner', undefined] as const) {
    await recordApproverGroups(
      store,
      tenant,
      role && ({ groupRoles: [{ group: 'sre', role }] } as unknown as SingleSignOn),
    );
    results.push(await isAdaAlone(store));
  }
  expect(results).toEqual([false, true, false, true]);
});

test('a user who cannot be read could be a second approver', async () => {
  const store = await storeTeam([ada]);
  const write = createItem(schemas.user, keys.user(tenant, 'bob'), bob);
  await store.write([JSON.parse(JSON.stringify(write).replace('"approver"', '"damaged"'))]);
  expect(await loadRoster(store, tenant)).toEqual(roster);
});

test.each([
  ['had the same only approver', { onlyApprover: 'ada' }, 'ada'],
  ['had other approvers', {}, undefined],
  ['was for another fix', { remediation: 'other' }, 'ada'],
])('the only approver of a request, if an earlier one %s', async (_, fields, expected) => {
  const store = await storeTeam([ada]);
  for (const item of [
    { ...request, ...fields },
    { ...request, id: 'second', onlyApprover: 'ada' },
  ])
    await store.write([createItem(schemas.approvalRequest, keys.approvalRequest(tenant, incident, item.id), item)]);
  expect(await findOnlyApprover(store, proposal)).toBe(expected);
});

test('single-approver mode needs one new approval, and makes no step skippable', () => {
  const waived = { approvals: [], requiredApprovals: 1 };
  expect(waiveQuorum({ ...request, approvals: ['bob'] })).toEqual({ ...request, ...waived });
  expect(waiveQuorum({ approvalsToSkip: 2 })).toEqual({ ...waived, approvalsToSkip: 1 });
});

test.for<[string, Partial<Roster>, boolean]>([
  ['are independent', { approvers: [ada, bob] }, true],
  [
    'share an address',
    {
      approvers: [
        { ...ada, email },
        { ...bob, email: email.toUpperCase() },
      ],
    },
    false,
  ],
  ['depend on a sign-in link', { approvers: [ada, invited] }, false],
  ['sign in by email', { approvers: [ada, { ...invited, email }] }, true],
  ['cannot sign in by email', { approvers: [ada, { ...invited, email }], hasSelfSignIn: false }, false],
  ['use single sign-on', { approvers: [ada, { ...invited, identity: { issuer: 'a', subject: 'b' } }] }, true],
  [
    'changed as the request opened',
    { approvers: [ada, { ...bob, email, accessChanges: [{ by: 'ada', at: openedAt }] }] },
    false,
  ],
  [
    'both gave a third one access',
    {
      approvers: [{ ...buildUser('eve'), accessChanges: ['ada', 'bob'].map((by) => ({ by, at: openedAt })) }, ada, bob],
    },
    true,
  ],
])('whether approvers who %s can give two approvals', async ([, team, isEnough]) => {
  const blocker = expect.stringMatching(
    /needs 2 approvals, but only 1 can be given\. Either add approvers.*high=1.*investigate the incident again/,
  );
  expect(await assessQuorum(createModelStore(), { ...roster, ...team }, request, proposal)).toEqual(
    isEnough ? {} : { blocker },
  );
});

test.for<[object, RegExp]>([
  [{ askedBy: ['ada'] }, /^Nobody can approve this plan\. ada asked for it and cannot approve it\. Add approvers/],
  [
    { submission: { by: 'bob', countsAs: ['ada'] } },
    /^Nobody.*bob and ada count as having submitted it.*submit it again/,
  ],
])('an author does not count, nor does a user whose link they hold: %j', async ([authors, expected]) => {
  const team = { ...roster, approvers: [ada, invited] };
  expect((await assessQuorum(createModelStore(), team, request, { ...proposal, ...authors })).blocker).toMatch(
    expected,
  );
});

test.each([
  [true, 'ada', /^ada$/],
  [false, 'ada', /given\. To approve it alone, turn on/],
  [true, undefined, /other approvers.*alone, investigate/],
  [false, undefined, /other approvers.*alone, turn on.*investigate/],
])(
  'what a sole approver is told if the mode is %s and the request names %s',
  async (isSingleApproverOn, onlyApprover, expected) => {
    const team = { ...roster, onlyApprover: 'ada', isSingleApproverOn };
    const result = await assessQuorum(createModelStore(), team, { ...request, onlyApprover }, proposal);
    expect(result.singleApprover ?? result.blocker).toMatch(expected);
  },
);

test.for<[string, User, boolean, RegExp]>([
  ['stays independent', bob, false, /^none$/],
  [
    'loses the role',
    viewer,
    false,
    /^Plans with high or critical risk.*given\. To allow them.*high=1 approvals.critical=1/,
  ],
  ['loses the role in single-approver mode', viewer, true, /^none$/],
  ['needs a sign-in link', invited, true, /^Single-approver mode does not apply.*counts as the owner/],
])('the forecast if the second approver %s', ([, user, isSingleApproverOn, expected]) => {
  expect(forecastBlocker({ ...roster, approvers: [ada, bob], isSingleApproverOn }, user, workflow) ?? 'none').toMatch(
    expected,
  );
});
