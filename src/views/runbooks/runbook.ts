import type { Runbook, RunbookOrigin } from '../../contracts/runbooks/runbook.ts';

/** Says which version runs and whether a newer one exists. */
export function describeRunbookStatus({ active, archived, latestVersion }: Runbook): string {
  if (active === undefined) return archived ? 'archived' : `draft v${latestVersion}`;
  return `active v${active.version}${active.version < latestVersion ? `, draft v${latestVersion}` : ''}`;
}

/** Says who can see and run a runbook. */
export const describeRunbookAudience = ({ limitedTo }: Runbook): string =>
  limitedTo === undefined ? 'all projects' : limitedTo.join(', ') || 'users with access to all projects';

/** Says how a draft was made. Relevance is about the choice of the source, and says nothing about the steps. */
export function describeRunbookOrigin({ method, relevance, consistency }: RunbookOrigin): string {
  if (method === 'plan') return 'Drafted from a successful plan';
  const percent = (value: number) => `${Math.round(value * 100)}%`;
  const agreement = consistency === undefined ? '' : `, agreement of two replies ${percent(consistency)}`;
  return `Drafted ${method === 'llm' ? 'by the LLM' : 'from a document'} (relevance of the source ${percent(relevance)}${agreement})`;
}
