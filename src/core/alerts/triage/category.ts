import type { Alert } from '../../../contracts/alerts/alert.ts';
import type { TriageSettings } from '../../../contracts/config/settings.ts';
import { IncidentCategory } from '../../../contracts/incidents/incident.ts';

/** The alert field in which the category keyword was found. */
export type CategorySource = 'title' | 'label' | 'description' | 'none';

// These labels describe an alert's origin or severity, not the problem.
const ignoredLabels = new Set([
  'alertname',
  'severity',
  'priority',
  'prometheus',
  'job',
  'exported_job',
  'instance',
  'endpoint',
  'cluster',
  'namespace',
  'exported_namespace',
  'region',
  'account',
  'metrics_path',
]);

/**
 * Assigns the first category with a matching keyword. Searches titles, label values, label names and descriptions, in
 * that order. Label names rank low because almost every alert has a `pod` label.
 */
export function categorizeAlerts(
  alerts: readonly Alert[],
  settings: TriageSettings['categories'],
): { category: IncidentCategory; from: CategorySource } {
  const sources: [CategorySource, (alert: Alert) => string[]][] = [
    ['title', (alert) => [alert.title]],
    ['label', (alert) => getDescriptiveLabels(alert).map(([, value]) => value)],
    ['label', (alert) => getDescriptiveLabels(alert).map(([name]) => name)],
    ['description', (alert) => (alert.description === undefined ? [] : [alert.description])],
  ];
  for (const [from, getTexts] of sources) {
    const tokens = new Set(alerts.flatMap(getTexts).flatMap(tokenize));
    for (const { category, keywords } of settings) {
      const parsed = IncidentCategory.safeParse(category);
      if (parsed.success && keywords.some((word) => hasKeyword(tokens, word.toLowerCase())))
        return { category: parsed.data, from };
    }
  }
  return { category: 'other', from: 'none' };
}

const getDescriptiveLabels = (alert: Alert): [string, string][] =>
  Object.entries(alert.labels).filter(([name]) => !ignoredLabels.has(name));

/** Splits text into lowercase words and adjacent word pairs, so that "MySQLDown" yields "mysql". */
function tokenize(text: string): string[] {
  const words = text
    // Zero-width matches avoid quadratic time on long runs of capitals.
    .replace(/(?<=\p{Lu})(?=\p{Lu}\p{Ll})|(?<=[\p{Ll}\p{N}])(?=\p{Lu})/gu, ' ')
    .toLowerCase()
    .split(/[^\p{L}\p{N}]+/u)
    .filter((word) => word !== '');
  return words.flatMap((word, index) => {
    const next = words[index + 1];
    return next === undefined ? [word] : [word, word + next];
  });
}

function hasKeyword(tokens: ReadonlySet<string>, word: string): boolean {
  if (tokens.has(word) || tokens.has(`${word}s`) || tokens.has(`${word}es`)) return true;
  // Match "5xx" in the token "http5xx".
  return (
    /^\d/.test(word) && [...tokens].some((token) => /\D$/.test(token.slice(0, -word.length)) && token.endsWith(word))
  );
}
