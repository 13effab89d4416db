import { alertSources } from '../../contracts/alerts/sources.ts';

/** Returns the product that sent an alert. Alerts from probes and cluster reads are Mendgate's own. */
export const getSourceTitle = (source: string): string =>
  source === 'generic'
    ? 'the sender'
    : (Object.entries(alertSources).find(([name]) => name === source)?.[1].title ?? 'Mendgate');
