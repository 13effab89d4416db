import type { Alert } from '../../contracts/alerts/alert.ts';
import type { Incident } from '../../contracts/incidents/incident.ts';
import type { Citation } from '../../contracts/knowledge/citation.ts';
import type { Reasoning } from '../../contracts/llm/reasoning.ts';
import { foldTitle } from '../../text/text.ts';

/**
 * Returns the knowledge page to read first: the alert's own page or, if the incident has no finding, one whose title or
 * text mentions the alert. A page that is merely similar is not a match.
 */
export function findMatchingPage(
  { title, diagnosis }: Incident,
  reasoning: Reasoning | undefined,
): Citation | undefined {
  if (reasoning?.page !== undefined) return reasoning.page;
  const name = foldTitle(title);
  if (diagnosis?.findings.length !== 0 || name === '') return undefined;
  const pages = (reasoning?.citations ?? []).filter(({ document }) => !['incident', 'ticket'].includes(document.type));
  const isNamed = (text: string) => foldTitle(text).includes(name);
  // An alert's title often adds a host or a value to the name that the page has.
  const isPartOfName = (text: string) => foldTitle(text).length >= 10 && name.includes(foldTitle(text));
  return (
    pages.find(({ document }) => isNamed(document.title) || isPartOfName(document.title)) ??
    pages.find((page) => isNamed(page.title) || isNamed(page.text))
  );
}

/** Returns the runbook link of the alert that the incident is named after. Other alerts link to other problems. */
export const findRunbookUrl = ({ title }: Pick<Incident, 'title'>, alerts: readonly Alert[]): string | undefined =>
  (
    alerts.find((alert) => alert.title === title && alert.runbookUrl) ??
    alerts.find((alert) => alert.title === title) ??
    alerts[0]
  )?.runbookUrl;
