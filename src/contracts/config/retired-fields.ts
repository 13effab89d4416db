import * as z from 'zod';
import { type SettingName, type SettingValue, settingSchemas } from './settings.ts';

/**
 * The fields that earlier versions had, by path, with the value that now always applies. `*` stands for each item of a
 * list, and null for a field that had no default.
 */
const retiredFields: { [N in SettingName]?: Record<string, number | null> } = {
  diagnosis: { maxRounds: 3 },
  guard: {
    'programs.*.metadataOnly': null,
    'programs.*.keyOptions': null,
    'programs.*.incomplete': null,
    'programs.*.wraps': null,
    'programs.*.code': null,
    'programs.*.server.connectionStrings': null,
    'programs.*.server.defaultsToLocal': null,
    'programs.*.server.credentialOptions': null,
  },
  knowledge: {
    diversity: 0.9,
    rerankCandidates: 5,
    'profiles.search.maxPerDocument': 3,
    'profiles.triage.maxPerDocument': 1,
    'profiles.planning.maxPerDocument': 2,
  },
  learning: {
    rejectionWeight: 0.5,
    recurrenceHours: 24,
    settleSeconds: 120,
    'reflection.minQuality': 0.6,
    'reflection.maxCycles': 5,
  },
  llm: { 'retry.maxDelaySeconds': 60 },
  probes: { concurrency: 50, certificateMinDays: 14, maxIssues: 10, maxReportAgeSeconds: 86_400 },
};

/** The documents that earlier versions had. They held only wording, so they are ignored. */
export const retiredSettings: readonly string[] = ['emails'];

/**
 * Validates a setting's document, whether it is stored, in a file or being edited. A retired field is dropped if it has
 * the value that now applies. Any other value is an error, because ignoring it would change a decision unnoticed.
 */
export function parseSetting<N extends SettingName>(name: N, document: unknown): z.ZodSafeParseResult<SettingValue<N>> {
  const dropRetired = (input: unknown, context: z.RefinementCtx) => {
    const copy = structuredClone(input);
    for (const [pattern, fixed] of Object.entries(retiredFields[name] ?? {}))
      for (const { path, value } of takeFields(copy, pattern.split('.'), [])) {
        if (value === fixed) continue;
        const change = fixed === null ? 'no longer exists' : `is now always ${fixed}`;
        context.addIssue({ code: 'custom', path, message: `this field ${change}, so remove it` });
      }
    return copy;
  };
  return z.preprocess(dropRetired, settingSchemas[name]).safeParse(document) as z.ZodSafeParseResult<SettingValue<N>>;
}

/** Deletes the fields that match a path, and returns them. */
function takeFields(parent: unknown, [key, ...rest]: string[], at: string[]): { path: string[]; value: unknown }[] {
  if (typeof parent !== 'object' || parent === null) return [];
  return Object.entries(parent).flatMap(([name, value]) => {
    if (key !== '*' && key !== name) return [];
    if (rest.length > 0) return takeFields(value, rest, [...at, name]);
    Reflect.deleteProperty(parent, name);
    return [{ path: [...at, name], value }];
  });
}
