import type { EditIssue } from '../../src/contracts/api/reviews.ts';
import type { Json } from '../../src/contracts/common/json.ts';
import { type Incident, type Triage, TriageCorrection } from '../../src/contracts/incidents/incident.ts';

/** The text of each field of a review form. A list has one item per line. */
export type ReviewValues = Readonly<Record<string, string>>;

/** The fields that a user changed, and what is wrong with them. */
export interface ParsedEdit {
  changes: Record<string, Json>;
  issues: EditIssue[];
}

const listChanged = (before: ReviewValues, after: ReviewValues) =>
  Object.entries(after).filter(([name, text]) => text !== before[name]);

/** Converts a triage to form values. */
export const toTriageValues = (triage: Triage): ReviewValues => ({
  actionable: triage.actionable ? 'actionable' : 'false positive',
  severity: triage.severity,
  category: triage.category,
  summary: triage.summary,
  likelyCause: triage.likelyCause,
  affectedServices: triage.affectedServices.join('\n'),
  recommendedActions: triage.recommendedActions.join('\n'),
});

/** Reads the changed triage fields, and validates them with the schema that the server uses. */
export function parseTriageEdit(triage: Triage, values: ReviewValues): ParsedEdit {
  const changed = listChanged(toTriageValues(triage), values);
  const changes = Object.fromEntries(changed.map(([name, text]) => [name, parseTriageField(name, text)]));
  const issues = (TriageCorrection.safeParse(changes).error?.issues ?? []).map((issue) => {
    const field = issue.path.join('.');
    if (issue.code !== 'too_big')
      return { field, message: issue.code === 'too_small' ? 'Enter a value.' : issue.message };
    return { field, message: `Use at most ${issue.maximum} ${issue.origin === 'array' ? 'items' : 'characters'}.` };
  });
  return { changes, issues };
}

function parseTriageField(name: string, text: string): Json {
  if (name === 'actionable') return text === 'actionable';
  if (name !== 'affectedServices' && name !== 'recommendedActions') return text.trim();
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
}

/** Converts plan parameters to form values. Anything but a string is shown as JSON. */
export const toParamValues = (params: Record<string, Json>): ReviewValues =>
  Object.fromEntries(
    Object.entries(params).map(([name, value]) => [
      name,
      typeof value === 'string' ? value : JSON.stringify(value, null, 2),
    ]),
  );

/** Reads the changed plan parameters. An empty field removes its parameter. */
export function parseParamEdit(params: Record<string, Json>, values: ReviewValues): ParsedEdit {
  const edit: ParsedEdit = { changes: {}, issues: [] };
  for (const [field, text] of listChanged(toParamValues(params), values)) {
    const type = typeof params[field];
    try {
      edit.changes[field] = type === 'string' ? text.trim() || null : JSON.parse(text.trim() || 'null');
    } catch {
      edit.issues.push({ field, message: type === 'number' ? 'Enter a number.' : 'Enter valid JSON.' });
    }
  }
  return edit;
}

/** Returns why a plan cannot be requested now, or undefined if it can. */
export function findPlanBlocker(
  incident: Pick<Incident, 'status' | 'review' | 'alerts' | 'mergedInto'>,
): string | undefined {
  if (incident.alerts === 0 || incident.mergedInto) return 'This incident has no alerts to collect evidence for.';
  if (incident.review !== undefined) return 'Approve the triage first.';
  return {
    open: 'An investigation is in progress.',
    waiting: 'A plan is waiting for a decision or for its start time.',
    running: 'A plan is running.',
    recovered: 'The symptom has ended.',
    looks_healthy: 'The symptom has ended.',
    escalated: undefined,
    closed: undefined,
  }[incident.status];
}
