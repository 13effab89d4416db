import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Severity } from '../../../../src/contracts/alerts/alert.ts';
import { Risk } from '../../../../src/contracts/remediation/plan.ts';
import { type BandFlags, Policy } from '../../../../src/contracts/remediation/policy.ts';
import { appliesTo } from '../../../../src/core/policy/conditions.ts';
import { applyBandOverride, evaluatePolicy, pickStricterDecision } from '../../../../src/core/policy/evaluate.ts';
import type { PolicyFacts } from '../../../../src/core/policy/facts.ts';
import type { ApprovalRules, DecisionInput } from '../../../../src/core/policy/stage.ts';
import { describeReason } from '../../../../src/views/remediation/approval-reasons.ts';

const by = { document: 'policy', version: 7, sha256: 'ab' };
const flags = (overrides: Partial<BandFlags> = {}): BandFlags => ({
  can_auto_apply: false,
  requires_approval: true,
  notification_required: false,
  rollback_required: false,
  ...overrides,
});
const policy: Policy = {
  bands: {
    AUTO: flags({ can_auto_apply: true, requires_approval: false }),
    PROPOSE: flags(),
    REVIEW: flags({ rollback_required: true }),
  },
  conditions: [
    { id: 'demo', band: 'AUTO', when: "target.demo && plan.risk in ['low', 'medium'] && plan.confidence >= 0.9" },
    { id: 'shop', band: 'PROPOSE', when: "target.namespace == 'shop' && plan.workloads <= 1", mayBeWaived: true },
  ],
  order: ['demo', 'shop'],
  defaultBand: 'REVIEW',
  resolution_requires_approval: false,
  rollback_required_for: ['high', 'critical'],
};
const facts: PolicyFacts = {
  severity: 'high',
  risk: 'medium',
  action: 'workload.set-resources',
  cause: 'pod.memory-limit-exceeded',
  namespace: 'shop',
  isSimulated: true,
  confidence: 0.9,
  workloads: 1,
  hasRollback: true,
  dryRunPassed: true,
};
const evaluateWith = (changed: Partial<PolicyFacts>, document = policy) => {
  const { band, matched, verdict } = evaluatePolicy(document, { ...facts, ...changed }, by);
  return { band, matched, verdict };
};

describe('evaluatePolicy', () => {
  test.each<[string, Partial<PolicyFacts>, string, string, string]>([
    ['all criteria match', {}, 'AUTO', 'demo', 'allow'],
    ['confidence just below the threshold', { confidence: 0.8999 }, 'PROPOSE', 'shop', 'needs_approval'],
    ['confidence is NaN', { confidence: Number.NaN }, 'PROPOSE', 'shop', 'needs_approval'],
    ['a revert always needs approval', { action: 'change.revert' }, 'AUTO', 'demo', 'needs_approval'],
    ['so does a recreation', { action: 'change.recreate' }, 'AUTO', 'demo', 'needs_approval'],
    ['a real cluster', { isSimulated: false }, 'PROPOSE', 'shop', 'needs_approval'],
    ['another risk', { risk: 'high' }, 'PROPOSE', 'shop', 'needs_approval'],
    ['another namespace', { isSimulated: false, namespace: 'pay' }, 'REVIEW', 'defaultBand', 'needs_approval'],
    ['two workloads', { isSimulated: false, workloads: 2 }, 'REVIEW', 'defaultBand', 'needs_approval'],
    ['a failed dry run is refused in any band', { dryRunPassed: false }, 'AUTO', 'demo', 'refuse'],
    ['no rollback where none is required', { hasRollback: false }, 'AUTO', 'demo', 'allow'],
    ['no rollback at high risk', { hasRollback: false, risk: 'high' }, 'PROPOSE', 'shop', 'refuse'],
    [
      'no rollback in a band that requires one',
      { hasRollback: false, isSimulated: false, workloads: 2 },
      'REVIEW',
      'defaultBand',
      'refuse',
    ],
  ])('%s', (_, changed, band, matched, verdict) => {
    expect(evaluateWith(changed)).toEqual({ band, matched, verdict });
  });

  test('an unknown fact does not match', () => {
    const { namespace: _, ...unknown } = { ...facts, isSimulated: false };
    expect(evaluatePolicy(policy, unknown, by).matched).toBe('defaultBand');
  });

  test('evaluates conditions in the configured order', () => {
    expect(evaluateWith({}, { ...policy, order: ['shop', 'demo'] }).matched).toBe('shop');
  });

  test('resolution_requires_approval applies to every band', () => {
    expect(evaluateWith({}, { ...policy, resolution_requires_approval: true }).verdict).toBe('needs_approval');
  });

  test('records the band, condition and policy version', () => {
    const decision = evaluatePolicy(policy, facts, by);
    expect(describeReason(decision)).toBe('Auto-approved because the plan matches the rule "demo".');
    expect(decision.by).toEqual(by);
    expect(describeReason(evaluatePolicy(policy, { ...facts, dryRunPassed: false }, by))).toContain(
      'dry run did not succeed',
    );
  });

  test('uses the strictest flags for an unknown band', () => {
    const broken = { ...policy, defaultBand: 'toString', conditions: [], order: [] };
    const decision = evaluatePolicy(broken, facts, by);
    expect(decision.verdict).toBe('needs_approval');
    expect(decision.flags.rollback_required).toBe(true);
    expect(evaluatePolicy(broken, { ...facts, hasRollback: false }, by).verdict).toBe('refuse');
  });
});

const arbitraryFlags = fc.record({
  can_auto_apply: fc.boolean(),
  requires_approval: fc.boolean(),
  notification_required: fc.boolean(),
  rollback_required: fc.boolean(),
});
const names = ['AUTO', 'PROPOSE', 'REVIEW'];
const arbitraryPolicy: fc.Arbitrary<Policy> = fc
  .record({
    bands: fc.record({ AUTO: arbitraryFlags, PROPOSE: arbitraryFlags, REVIEW: arbitraryFlags }),
    conditions: fc.uniqueArray(
      fc.record({
        id: fc.constantFrom('a', 'b', 'c'),
        band: fc.constantFrom(...names),
        when: fc.constantFrom('true', 'target.demo', "incident.severity == 'low'", 'plan.confidence > 0.5'),
      }),
      { selector: ({ id }) => id },
    ),
    defaultBand: fc.constantFrom(...names),
    resolution_requires_approval: fc.boolean(),
    rollback_required_for: fc.subarray([...Risk.options]),
  })
  .map((document) => ({ ...document, order: document.conditions.map(({ id }) => id) }));
const arbitraryFacts: fc.Arbitrary<PolicyFacts> = fc.record({
  severity: fc.constantFrom(...Severity.options),
  risk: fc.constantFrom(...Risk.options),
  action: fc.constant('a'),
  cause: fc.constant('c'),
  demo: fc.boolean(),
  confidence: fc.double({ min: 0, max: 1, noNaN: true }),
  workloads: fc.nat(3),
  hasRollback: fc.boolean(),
  dryRunPassed: fc.boolean(),
});

describe('for any policy and any facts', () => {
  test('band names do not affect the decision', async () => {
    const renamed = (document: Policy): Policy => {
      const renameBand = (band: string) => `${{ AUTO: 'REVIEW', PROPOSE: 'green', REVIEW: 'AUTO' }[band]}`;
      return {
        ...document,
        bands: Object.fromEntries(Object.entries(document.bands).map(([band, flags]) => [renameBand(band), flags])),
        conditions: document.conditions.map((condition) => ({ ...condition, band: renameBand(condition.band) })),
        defaultBand: renameBand(document.defaultBand),
      };
    };
    await fc.assert(
      fc.property(arbitraryPolicy, arbitraryFacts, (document, input) => {
        const before = evaluatePolicy(Policy.parse(document), input, by);
        const after = evaluatePolicy(Policy.parse(renamed(document)), input, by);
        expect({ flags: after.flags, matched: after.matched, verdict: after.verdict }).toEqual({
          flags: before.flags,
          matched: before.matched,
          verdict: before.verdict,
        });
      }),
    );
  });

  test('auto-approval needs both flags, a successful dry run and any required rollback', async () => {
    await fc.assert(
      fc.property(arbitraryPolicy, arbitraryFacts, (document, input) => {
        const conditions = document.conditions.map((rule) => ({ ...rule, mayBeWaived: true }));
        const { verdict, flags: bandFlags } = evaluatePolicy({ ...document, conditions }, input, by);
        const needsRollback = bandFlags.rollback_required || document.rollback_required_for.includes(input.risk);
        const refused = !input.dryRunPassed || (needsRollback && !input.hasRollback);
        const isAutoApproved =
          bandFlags.can_auto_apply && !bandFlags.requires_approval && !document.resolution_requires_approval;
        expect(verdict).toBe(refused ? 'refuse' : isAutoApproved ? 'allow' : 'needs_approval');
      }),
    );
  });

  test('pickStricterDecision never returns the more permissive decision', async () => {
    const rank = { allow: 0, needs_approval: 1, suggest: 2, refuse: 3 };
    await fc.assert(
      fc.property(arbitraryPolicy, arbitraryPolicy, arbitraryFacts, (first, second, input) => {
        const a = evaluatePolicy(first, input, by);
        const b = evaluatePolicy(second, input, { ...by, version: 8 });
        const chosen = pickStricterDecision(a, b);
        expect([a, b]).toContain(chosen);
        expect(rank[chosen.verdict]).toBe(Math.max(rank[a.verdict], rank[b.verdict]));
        expect(pickStricterDecision(b, a).verdict).toBe(chosen.verdict);
      }),
    );
  });
});

describe('policy validation reports the field for', () => {
  const band = policy.bands.AUTO;
  test.each<[string, object, string]>([
    [
      'an undefined band',
      { conditions: [{ id: 'shop', band: 'GREEN', when: 'true' }], order: ['shop'] },
      'conditions.0.band',
    ],
    ['a band named after an Object.prototype member', { defaultBand: 'toString' }, 'defaultBand'],
    ['a condition missing from the order', { order: ['shop'] }, 'order'],
    ['an unknown condition in the order', { order: ['demo', 'shop', 'ghost'] }, 'order.2'],
    ['a duplicate in the order', { order: ['demo', 'shop', 'shop'] }, 'order.2'],
    ['a duplicate condition id', { conditions: [...policy.conditions, policy.conditions[1]] }, 'conditions.2.id'],
    [
      'a non-boolean flag',
      { bands: { ...policy.bands, AUTO: { ...band, can_auto_apply: 'yes' } } },
      'bands.AUTO.can_auto_apply',
    ],
    ['a missing flag', { bands: { ...policy.bands, AUTO: { can_auto_apply: true } } }, 'bands.AUTO.requires_approval'],
  ])('%s', (_, change, field) => {
    const parsed = Policy.safeParse({ ...policy, ...change });
    expect(parsed.success ? [] : parsed.error.issues.map(({ path }) => path.join('.'))).toContain(field);
  });
});

describe('a band override', () => {
  function override({ band = 'AUTO', canSkipApproval = true, requiredApprovals = 1, isRequested = false }) {
    const chosen = { reason: 'requestedRunbook', severity: 'chosen', isRequested, hasChosenTarget: false } as const;
    const rules = { policy, workflow: { approvals: { medium: requiredApprovals } } } as ApprovalRules;
    const input = { facts: { ...facts, chosen, bandOverride: { band, by: 'ada', canSkipApproval } } } as DecisionInput;
    return applyBandOverride(evaluatePolicy(policy, { ...facts, isSimulated: false }, by), rules, input);
  }

  test('replaces a single approval', () => {
    expect(override({})).toMatchObject({ band: 'AUTO', verdict: 'allow' });
  });

  test.each([
    ['its user may not skip approvals', { canSkipApproval: false }],
    ['the plan needs two approvals', { requiredApprovals: 2 }],
    ['a caller requested the runbook', { isRequested: true }],
  ])('can only select a band that needs approval if %s', (_, options) => {
    expect(override(options)).toMatchObject({ band: 'PROPOSE', verdict: 'needs_approval' });
    expect(override({ ...options, band: 'REVIEW' })).toMatchObject({ band: 'REVIEW', verdict: 'needs_approval' });
  });
});

describe('a plan with the effects of other actions', () => {
  const revert: PolicyFacts = {
    ...facts,
    action: 'change.revert',
    otherActions: ['workload.scale', 'workload.set-image'],
  };

  test.each([
    ["plan.action == 'workload.scale'", true],
    ["plan.action.startsWith('workload.set-')", true],
    ["plan.action == 'workload.restart'", false],
    ["plan.action == 'workload.scale' && target.namespace == 'payroll'", false],
    ["plan.action != 'change.revert'", false],
    ["plan.action != 'workload.scale'", true],
    ["plan.action != 'change.revert' || plan.action == 'workload.scale'", true],
  ])('is restricted by %s: %s', (when, isRestricted) => {
    expect(appliesTo({ when }, revert)).toBe(isRestricted);
  });

  test.each([
    ['change.revert', 'payroll', true],
    ['workload.scale', 'payroll', true],
    ['workload.scale', 'shop', true],
    ['workload.scale', 'billing', false],
    ['workload.restart', 'payroll', false],
  ])('and a second namespace is restricted by a condition for %s in %s: %s', (action, namespace, isRestricted) => {
    const when = `plan.action == '${action}' && target.namespace == '${namespace}'`;
    expect(appliesTo({ when }, { ...revert, otherLocations: [{ namespace: 'payroll' }] })).toBe(isRestricted);
  });

  const decide = (...conditions: [action: string, band: string][]) =>
    evaluatePolicy(
      {
        ...policy,
        conditions: conditions.map(([id, band]) => ({ id, band, when: `plan.action == '${id}'` })),
        order: conditions.map(([id]) => id),
      },
      { ...revert, action: 'runbook.deploy' },
      by,
    ).verdict;

  test('is not permitted by a condition for one of its effects', () => {
    expect(decide(['workload.scale', 'AUTO'])).toBe('needs_approval');
    expect(decide(['runbook.deploy', 'AUTO'])).toBe('allow');
  });

  test('gets the stricter band of any effect', () => {
    expect(decide(['workload.scale', 'AUTO'], ['workload.set-image', 'REVIEW'], ['runbook.deploy', 'AUTO'])).toBe(
      'needs_approval',
    );
  });

  test('is never approved automatically if it has something to confirm', () => {
    expect(evaluateWith({ needsConfirmation: true }).verdict).toBe('needs_approval');
  });
});
