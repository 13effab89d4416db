// @module-tag slow
import { describe, expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { DefaultConfig } from '../../../../src/contracts/config/settings.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { createAttacker } from '../../../support/forgery/attacker.ts';
import { expectProblem, startTestServer } from '../../../support/server/http.ts';
import { getDetails } from '../../../support/server/reasoning.ts';
import { reduceScenario } from '../../../support/server/reduce-scenario.ts';
import { findEndedIncident, findPendingApproval, type TestServer } from '../../../support/server/test-server.ts';
import { type ApprovalFixture, setupPendingApproval } from '../../../support/step-fixture.ts';

const decide = ({ server, initialRequest }: ApprovalFixture, verdict: string, planHash = initialRequest.planHash) =>
  server.decide(initialRequest, { as: 'ada', body: { verdict, planHash } });

test('a forged approval escalates the incident and notifies the approvers', async () => {
  const fixture = await setupPendingApproval({ usersWithEmail: ['ada'] });
  const { server } = fixture;
  await createAttacker(fixture, { store: fixture.ports.store }).markApproved();
  const incident = await server.until('the incident to end', () => findEndedIncident(server));
  expect(incident).toMatchObject({ status: 'escalated', reason: expect.stringContaining('has no signature') });
  await server.until('an email', async () => server.mailbox.find(({ text }) => text.includes('has no signature')));
});

describe('the signer', () => {
  test('does not trust the hash that is stored beside the steps', async () => {
    const fixture = await setupPendingApproval();
    const { server, initialRequest } = fixture;
    const attacker = createAttacker(fixture, { store: fixture.ports.store });
    await attacker.addImage('patch');
    const { planHash } = (await fixture.proposal()).value;
    await attacker.changeProposal({ planHash: initialRequest.planHash });
    await attacker.changeRequest({ planHash: initialRequest.planHash });
    expectProblem(await decide(fixture, 'approved'), 412, 'PreconditionFailed');
    const shown = await server.send('GET', `/api/v1/approvals/${initialRequest.code}`, { as: 'ada' });
    expect(shown.body.planHash).toBe(planHash);
  });
});

describe('while the key is unavailable', () => {
  function createKey() {
    const key = {
      isAvailable: true,
      wrapPorts(ports: Ports): Ports {
        const fail = () => Promise.reject(new MendgateError('Unavailable', 'the key is disabled', 'Enable it.'));
        const signer: Ports['signer'] = {
          sign: (text) => (key.isAvailable ? ports.signer.sign(text) : fail()),
          getPublicKey: () => (key.isAvailable ? ports.signer.getPublicKey() : fail()),
        };
        return { ...ports, signer, approvalKey: signer };
      },
    };
    return key;
  }
  async function waitHours(server: TestServer, hours: number): Promise<void> {
    for (let turn = 0; turn < hours * 4; turn++) {
      await server.drain();
      server.advance(900);
    }
  }

  test('an approval fails and can be repeated, and a rejection succeeds', async () => {
    const key = createKey();
    const fixture = await setupPendingApproval({ wrapPorts: key.wrapPorts });
    key.isAvailable = false;
    expectProblem(await decide(fixture, 'approved'), 503, 'Unavailable');
    expect((await decide(fixture, 'rejected')).body.status).toBe('rejected');
  });

  test('an approved plan waits for hours, and runs after its preconditions are checked again', async () => {
    const key = createKey();
    const fixture = await setupPendingApproval({ wrapPorts: key.wrapPorts, usersWithEmail: ['ada'] });
    const { server } = fixture;
    await fixture.approve();
    key.isAvailable = false;
    await waitHours(server, 3);
    expect(server.appliedCount()).toBe(0);
    expect((await getDetails(server)).remediations[0]?.reason).toBe(
      'waiting, because the signing key is not available',
    );
    expect(server.mailbox.filter(({ text }) => text.includes('once the key is back'))).toHaveLength(1);
    key.isAvailable = true;
    await server.untilApplied();
    expect((await fixture.events()).filter((event) => event === 'preconditions_revalidated').length).toBeGreaterThan(1);
  });

  test('a plan whose approval expires in the meantime asks for a new one', async () => {
    const key = createKey();
    const fixture = await setupPendingApproval({ wrapPorts: key.wrapPorts });
    const { server } = fixture;
    await fixture.approve();
    key.isAvailable = false;
    await waitHours(server, 30);
    key.isAvailable = true;
    const request = await server.until('a new request', () => findPendingApproval(server));
    expect(server.appliedCount()).toBe(0);
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.untilApplied();
  });

  test('a plan that the policy allows waits, and is then approved', async () => {
    const key = createKey();
    key.isAvailable = false;
    const flags = {
      can_auto_apply: true,
      requires_approval: false,
      notification_required: false,
      rollback_required: true,
    };
    const config = (defaults: DefaultConfig): DefaultConfig => ({
      ...defaults,
      policy: {
        ...defaults.policy,
        bands: Object.fromEntries(Object.keys(defaults.policy.bands).map((band) => [band, flags])),
      },
    });
    const server = await startTestServer({ scenario: reduceScenario('demo-memory'), config, wrapPorts: key.wrapPorts });
    await server.deliver(server.alertPayload());
    await waitHours(server, 3);
    expect(server.appliedCount()).toBe(0);
    key.isAvailable = true;
    await server.untilApplied();
  });
});
