import type { AlertCoverage } from '../../contracts/alerts/coverage.ts';
import { sanitizeLine } from '../../text/text.ts';
import type { ApiClient } from '../client/api-client.ts';
import { type CheckResult, skipCheck } from './report.ts';

const maxPages = 100;

/** Has the server locate each CloudWatch alarm and Datadog monitor as if it fired. */
export async function checkAlerts(client: ApiClient): Promise<CheckResult[]> {
  const results: CheckResult[] = [];
  let cursor: string | null | undefined;
  for (let page = 0; page < maxPages && cursor !== null; page++) {
    const body = await client.call('check-alert-coverage', { body: { cursor } });
    results.push(...body.items.map(toResult));
    cursor = body.cursor;
  }
  if (cursor !== null) return [...results, skipCheck('alerts', `only the first ${results.length} were checked`)];
  return results.length > 0
    ? results
    : [skipCheck('alerts', 'none was found; connect AWS or a Datadog evidence source')];
}

function toResult({ origin, name, resource, assumption, fixes, missing }: AlertCoverage): CheckResult {
  const label = sanitizeLine(name === undefined ? `alerts of ${origin}` : `alert ${name} (${origin})`);
  const fix = missing.length > 0 && { fix: sanitizeLine(missing.join(' ')) };
  if (resource === undefined)
    return { name: label, status: 'failed', message: name ? 'cannot be located' : 'cannot be listed', ...fix };
  const restores = fixes.length > 0 ? `Can restore with ${fixes.join(', ')}.` : 'Cannot restore its settings.';
  const message = sanitizeLine([`${resource}.`, assumption, restores].filter(Boolean).join(' '));
  return { name: label, status: 'ok', message, ...fix };
}
