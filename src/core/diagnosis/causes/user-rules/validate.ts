import { MendgateError } from '../../../../contracts/common/errors.ts';
import type { RuleSettings } from '../../../../contracts/diagnosis/user-rules.ts';
import type { CostMeter } from '../../../platform/common/cel.ts';
import { createEvidenceRedactor } from '../../../platform/common/evidence-redactor.ts';
import { createPatternBudget } from '../../../platform/common/patterns.ts';
import { compileRule, createBudget, type Matcher } from './matcher.ts';

type Rule = RuleSettings['rules'][number];

/**
 * Checks that each rule compiles, matches its examples and matches none of its counterexamples.
 *
 * @throws MendgateError `InvalidInput` with the first problem of up to five rules.
 */
export function assertValidRules({ rules }: RuleSettings): void {
  const nextMeter = createBudget();
  const countPatterns = createPatternBudget();
  const problems = rules.flatMap((rule) => {
    const problem = findProblem(rule, nextMeter(), countPatterns);
    return problem === undefined ? [] : [`rule ${rule.id}: ${problem}`];
  });
  if (problems.length > 0)
    throw new MendgateError(
      'InvalidInput',
      problems.slice(0, 5).join('; '),
      'Correct the rule or its examples. Patterns use RE2, which has no lookaround. In conditions, write numbers as 0.0.',
    );
}

function findProblem(rule: Rule, meter: CostMeter, countPatterns: (patterns: string[]) => void): string | undefined {
  let location: string = (['log', 'event'] as const).find((field) => rule[field] !== undefined) ?? 'condition';
  try {
    const matcher = compileRule(rule, meter, countPatterns);
    for (const field of ['examples', 'counterexamples'] as const)
      for (const [index, example] of rule[field].entries()) {
        location = `${field}.${index}`;
        const problem = checkExample(rule, matcher, example, field === 'examples');
        if (problem !== undefined) return `${location} ${problem}`;
      }
    return undefined;
  } catch (error) {
    return `${location}: ${(error as Error).message}`;
  }
}

function checkExample(rule: Rule, matcher: Matcher, example: unknown, mustMatch: boolean): string | undefined {
  if ((typeof example === 'string') !== (rule.condition === undefined))
    return rule.condition === undefined ? 'must be a string' : 'must be an object';
  const matches = (value: unknown) =>
    typeof value === 'string' ? matcher.findLastLine(value) >= 0 : matcher.testObject(value);
  // Rules only ever see redacted evidence.
  const redactor = createEvidenceRedactor();
  if (matches(typeof example === 'string' ? redactor.text(example) : redactor.json(example)) === mustMatch)
    return undefined;
  const problem = mustMatch ? 'does not match' : 'matches, but must not';
  return matches(example) === mustMatch ? `${problem} once its secrets are redacted` : problem;
}
