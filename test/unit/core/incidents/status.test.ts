import { describe, expect, test } from 'vitest';
import type { Remediation, RemediationOutcome } from '../../../../src/contracts/remediation/remediation.ts';
import { deriveActiveStatus, deriveFinalStatus } from '../../../../src/core/incidents/status.ts';
import { describeReasons } from '../../../../src/views/incidents/status-reason.ts';

const remediation = (outcome: RemediationOutcome, status: Remediation['status'] = 'ended'): Remediation => ({
  id: `${outcome} ${status}`,
  incident: 'i',
  tenant: 'default',
  source: { type: 'finding', finding: 'f' },
  status,
  outcome,
  reason: `because ${outcome}`,
  attempt: 1,
  proposal: 'p',
  openedAt: '2026-03-01T08:00:00.000Z',
});

describe('deriveFinalStatus', () => {
  test.for<[RemediationOutcome[], string]>([
    [['recovered'], 'recovered'],
    [['looks_healthy'], 'looks_healthy'],
    [['looks_healthy', 'recovered'], 'recovered'],
    [['kept', 'looks_healthy'], 'looks_healthy'],
    [['looks_healthy', 'withdrawn'], 'closed'],
    [['recovered', 'unverified'], 'escalated'],
    // Recovery was not verified, so the incident is only closed.
    [['withdrawn'], 'closed'],
    [['recovered', 'withdrawn'], 'closed'],
    [['recovered', 'refused'], 'escalated'],
    [['rejected'], 'escalated'],
    [['rejected', 'recovered'], 'escalated'],
    [['recovered', 'failed'], 'escalated'],
    [['rejected', 'expired'], 'escalated'],
    ...(['rolled_back', 'expired', 'refused', 'failed', 'stopped', 'pending'] as const).map(
      (outcome): [RemediationOutcome[], string] => [[outcome], 'escalated'],
    ),
  ])('%j: %s', ([outcomes, status]) => {
    expect(
      deriveFinalStatus(
        outcomes.map((outcome) => remediation(outcome)),
        true,
      )?.status,
    ).toBe(status);
  });

  test.for(['planning', 'waiting', 'running', 'verifying'] as const)(
    'returns undefined while a remediation is %s',
    (status) => {
      expect(deriveFinalStatus([remediation('recovered'), remediation('pending', status)], true)).toBeUndefined();
      // The outcome is stored before the remediation ends.
      expect(deriveFinalStatus([remediation('recovered', status)], true)).toBeUndefined();
    },
  );

  test('closes an incident without an outage when its plan is rejected', () => {
    expect(deriveFinalStatus([remediation('rejected')], false)?.status).toBe('closed');
  });

  test('returns undefined without remediations', () => {
    expect(deriveFinalStatus([], true)).toBeUndefined();
  });

  test('deduplicates reasons', () => {
    const remediations = [remediation('failed'), remediation('failed'), remediation('recovered')];
    const reasons = deriveFinalStatus(remediations, true)?.reasons ?? [];
    expect(describeReasons({ reasons, source: 'manual', alerts: 1 })).toBe('because failed; because recovered');
  });
});

describe('deriveActiveStatus', () => {
  test.for<[Remediation['status'][], string]>([
    [['waiting'], 'waiting'],
    [['waiting', 'planning'], 'waiting'],
    [['waiting', 'running'], 'running'],
    [['waiting', 'verifying'], 'running'],
    [['planning'], 'open'],
    [['ended'], 'open'],
    [[], 'open'],
  ])('%j: %s', ([statuses, expected]) => {
    const all = statuses.map((status) => remediation('pending', status));
    expect(deriveActiveStatus(all, 'open')).toBe(expected);
  });
});
