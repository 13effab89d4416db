// What a user reads first must be prose. Quotes and diffs have the exact values.
import { expect } from 'vitest';
import type { Diagnosis } from '../../src/contracts/diagnosis/diagnosis.ts';
import type { OverviewFacts } from '../../src/core/incidents/overview/facts.ts';
import { buildOverview } from '../../src/core/incidents/overview/overview.ts';

const notProse = {
  'a field path': /\w\[[^\]]*\]|(?<![\w./-])(?:spec|metadata|data|status|resources)\.[a-z]|\b[a-z]+[A-Z]\w*\.[a-z]/,
  JSON: /[{[]"|":/,
  'an internal ID': /[\da-f]{8}-[\da-f]{4}-|[\da-f]{20}|\b[\dA-Z]{16,}\b|\bsecret:|\b[eK]\d{1,2}\b/,
  'a scoring note': /errors mention|\(\d+ ?%\)|undefined/,
};

/** Lists the defects of a text. A command or a setting to type is marked as code, and need not be prose. */
export const listDefects = (text: string): string[] =>
  Object.entries(notProse).flatMap(([name, pattern]) =>
    pattern.test(text.replace(/`[^`]*`/g, '')) ? `${name} in: ${text}` : [],
  );

/** Checks each finding as the first one of an incident: with a plan, whose title is in Next, and without. */
export function expectProse(diagnosis: Diagnosis) {
  const texts = diagnosis.findings.flatMap((finding) => {
    const { executable = [], manual = [] } = Object.groupBy(finding.actions, (action) =>
      action.executable ? 'executable' : 'manual',
    );
    const findings = [{ ...finding, actions: manual }];
    const { title, why, next } = buildOverview({
      incident: {
        id: 'I',
        title: 'Down',
        openedAt: '2026-03-01T12:00:00.000Z',
        status: 'escalated',
        reasons: [{ type: 'no_cause' }],
        remediations: [],
        // An observation that precedes the finding is a quote, and not Mendgate's prose.
        diagnosis: { ...diagnosis, findings, observations: [] },
      },
      ...{ remediations: [], proposals: [], approvalRequests: [], operations: [], decisions: [], alerts: [] },
      ...{ findings: [], evidence: [], related: [], verifications: new Map(), canQuote: true },
    } as unknown as OverviewFacts);
    return [title, why, next.text, ...executable.map(({ message = '' }) => message)];
  });
  expect(texts.flatMap(listDefects)).toEqual([]);
}
