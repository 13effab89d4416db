import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { Severity } from '../../../../src/contracts/alerts/alert.ts';
import { settingSchemas } from '../../../../src/contracts/config/settings.ts';
import { Risk } from '../../../../src/contracts/remediation/plan.ts';
import { Policy } from '../../../../src/contracts/remediation/policy.ts';
import { evaluatePolicy } from '../../../../src/core/policy/evaluate.ts';
import type { PolicyFacts } from '../../../../src/core/policy/facts.ts';

const read = (name: string): unknown =>
  JSON.parse(readFileSync(new URL(`../../../../layers/default-config/${name}.json`, import.meta.url), 'utf8'));

describe('default configuration', () => {
  test.each(['policy', 'guardrails', 'recovery', 'workflow'] as const)('%s matches its schema', (name) => {
    expect(settingSchemas[name].parse(read(name))).toEqual(read(name));
  });

  test('rejects an unknown field', () => {
    expect(settingSchemas.guardrails.safeParse({ ...(read('guardrails') as object), extra: 1 }).success).toBe(false);
  });

  test('never auto-approves a plan', () => {
    const policy = Policy.parse(read('policy'));
    const verdicts = new Set<string>();
    for (const severity of Severity.options)
      for (const risk of Risk.options)
        for (const confidence of [0, 0.79, 0.8, 1])
          for (const workloads of [0, 1, 2])
            for (const isSimulated of [true, false])
              for (const hasRollback of [true, false]) {
                const facts: PolicyFacts = {
                  severity,
                  risk,
                  confidence,
                  workloads,
                  isSimulated,
                  hasRollback,
                  action: 'workload.set-resources',
                  cause: 'pod.memory-limit-exceeded',
                  namespace: 'shop',
                  dryRunPassed: true,
                };
                const decision = evaluatePolicy(policy, facts, { document: 'policy', version: 0, sha256: '' });
                verdicts.add(decision.verdict);
                // Every default band requires a rollback.
                expect(decision.verdict).toBe(hasRollback ? 'needs_approval' : 'refuse');
              }
    expect([...verdicts].sort()).toEqual(['needs_approval', 'refuse']);
  });
});
