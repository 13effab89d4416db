import type * as z from 'zod';
import { formatIssues } from '../../contracts/common/errors.ts';

/** What a user does instead of setting each field that an earlier release had, by `SETTING.FIELD`. */
const replacements: Readonly<Record<string, string>> = {
  'autonomy.alwaysSafe': 'write an approval rule on plan.action and target.name instead',
  'autonomy.mayWaiveDefaultBand': 'add a last approval rule with the condition true and mayBeWaived instead',
  'history.customResources': 'delete it, because every custom resource that the reader may list is recorded',
  'llm.tasks.summary': 'delete it, because the tasks investigation and triage supply the summary',
  'prompts.summary': 'move its instructions to the prompts planning and triage, which supply the summary',
  'recovery.gapFactor': 'delete it, because minRequests and stabilityWindowSeconds decide how long a fix is verified',
};

/** Says what replaces a field, named as `SETTING.FIELD`, if it has been removed. */
export const describeRemovedField = (field: string): string | undefined =>
  replacements[field] && `${field} was removed: ${replacements[field]}`;

/** Formats the problems of a setting's document, and names the replacement of each field that no longer exists. */
export function formatSettingIssues(name: string, error: z.ZodError): string {
  const advice = error.issues
    .flatMap((issue) =>
      issue.code === 'unrecognized_keys' ? issue.keys.map((key) => [name, ...issue.path, key].join('.')) : [],
    )
    .flatMap((field) => describeRemovedField(field) ?? []);
  return [formatIssues(error), ...advice].join('. ');
}
