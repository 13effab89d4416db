// Completes the short answer that a model writes, and checks it.
import * as z from 'zod';
import { isAwsResource } from '../../../contracts/common/resource.ts';
import { WrittenAnswer } from '../../../contracts/llm/answer.ts';
import {
  AgentAnswer,
  type Observation,
  type ProposedFinding,
  type ProposedStep,
} from '../../../contracts/llm/investigation.ts';
import { parseKubectlType } from '../../policy/command-guard/kubectl.ts';
import { listNamedObjects, type OpenReader, readTargets } from '../fixes/read-targets.ts';
import { quoteLine } from './quotations.ts';
import type { AnswerFormat } from './run-calls.ts';
import type { InvestigationSubject } from './subject.ts';
import { validateFinding } from './validate.ts';

/** A cause without a stated confidence is only a lead. */
const defaultConfidence = 0.3;

/**
 * Creates the format of every answer about an incident.
 *
 * @param reads - Without it, a finding is not checked, so the caller must not use it.
 */
export function createAnswerFormat(reads?: {
  subject: InvestigationSubject;
  open: OpenReader;
}): AnswerFormat<AgentAnswer> {
  const validate = async ({ finding }: AgentAnswer, observations: readonly Observation[]) =>
    reads &&
    validateFinding(finding, observations, await readTargets(reads.subject, listNamedObjects(finding), reads.open));
  return {
    schema: AgentAnswer,
    written: { schema: WrittenAnswer, complete: completeAnswer },
    check: async (answer, observations) => (await validate(answer, observations))?.problems ?? [],
    async score(answer, observations) {
      const accepted = (await validate(answer, observations))?.accepted;
      return accepted === undefined ? 0 : 1 + Number(Boolean(accepted.action ?? accepted.recommended));
    },
  };
}

/** The format of an answer outside an incident, which has only statements. */
export const statementsFormat: AnswerFormat<AgentAnswer> = {
  schema: AgentAnswer,
  written: { schema: z.object({ statements: WrittenAnswer.shape.statements }), complete: completeAnswer },
};

function completeAnswer(written: WrittenAnswer, observations: readonly Observation[]): AgentAnswer {
  const { severity, category, summary, likelyFalsePositive = false, title, object, lastingFix, ...rest } = written;
  const { confidence = defaultConfidence, ruledOut = [], objections = [], advice = null } = rest;
  const statements = rest.statements.map(({ line, text }) => ({ ...quoteLine(line, text, observations), text }));
  const finding = title !== undefined &&
    object !== undefined && {
      ...rest,
      statements,
      object: parseObject(object),
      title,
      confidence,
      ruledOut,
      plan: completePlan(rest.plan),
      objections,
      advice,
      ...(lastingFix && { lastingFix: { advice: lastingFix.advice, plan: completePlan(lastingFix.plan) } }),
    };
  return {
    reason: summary ?? '',
    statements,
    finding: finding || null,
    ...(severity && category && summary && { assessment: { severity, category, summary, likelyFalsePositive } }),
  };
}

const completePlan = (steps: WrittenAnswer['plan'] = []): ProposedStep[] =>
  steps.map(({ action, target, params = {} }) => ({ action, target: target ? parseObject(target) : null, params }));

/** Reads `Kind/namespace/name` or `Kind/name`. The evidence also writes a kind in lowercase, or with a space after it. */
function parseObject(text: string): ProposedFinding['object'] {
  const [written = '', ...path] = text.trim().split(/[ /]/);
  const parts = path.filter(Boolean);
  // The name of an AWS resource can contain slashes, so its type decides whether a part is its parent.
  if (isAwsResource({ kind: written })) return { kind: written, namespace: null, name: parts.join('/') };
  const kind = /^[a-z]/.test(written) ? (parseKubectlType(written).kind ?? written) : written;
  return { kind, namespace: parts.slice(0, -1).join('/') || null, name: parts.at(-1) ?? '' };
}
