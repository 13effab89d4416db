import type { Change } from '../../contracts/changes/change.ts';
import type { HistoryGap } from '../../contracts/changes/history.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { removeCopies } from '../../contracts/common/json.ts';
import { addSeconds } from '../../contracts/common/time.ts';
import { MaskingSettings } from '../../contracts/config/settings.ts';
import { isServerRunning } from '../../runtime/local/server-discovery.ts';
import { summarizeGaps } from '../../views/changes/history.ts';
import type { Session } from '../session.ts';

/** The period that a diagnosis looks at, which is also the server's default. */
const recentSeconds = 24 * 3600;

/**
 * Reads the past day's changes from the server, or from the data directory if no local server is running.
 *
 * @throws MendgateError `NotFound` if the cluster has no history there, and the errors of the server or database.
 */
export async function readRecentChanges(
  session: Pick<Session, 'isLocal' | 'data' | 'client'>,
  cluster: string,
  namespaces: readonly (string | undefined)[] = [undefined],
): Promise<{ items: Change[]; incomplete: string | undefined }> {
  const to = new Date().toISOString();
  const period = { from: addSeconds(to, -recentSeconds), to };
  const { openStoredHistory } = await import('../../runtime/local/stored-history.ts');
  const isOffline = session.isLocal && !isServerRunning(session.data);
  const stored = isOffline ? openStoredHistory(session.data) : undefined;
  const lists: { changes: Change[]; gaps: HistoryGap[] }[] = [];
  try {
    for (const namespace of namespaces) {
      const query = { cluster, ...(namespace !== undefined && { namespace }) };
      const list = isOffline
        ? await stored?.list({ ...query, ...period })
        : await session.client.call('list-changes', { query }).then(({ items, gaps }) => ({ changes: items, gaps }));
      if (list === undefined)
        throw new MendgateError(
          'NotFound',
          `no changes have been recorded for a cluster named ${cluster}`,
          'Specify its name in Mendgate with --cluster, and the server with --data or --server.',
        );
      lists.push(list);
    }
  } finally {
    stored?.[Symbol.dispose]();
  }
  return {
    // Cluster-scoped changes and gaps are listed with every namespace.
    items: removeCopies(lists.flatMap(({ changes }) => changes)),
    incomplete: summarizeGaps(removeCopies(lists.flatMap(({ gaps }) => gaps))),
  };
}

/** Reads the masking patterns from the server, or from the data directory if no local server is running. */
export async function readOwnPatterns(session: Pick<Session, 'isLocal' | 'data' | 'client'>): Promise<string[]> {
  if (!session.isLocal || isServerRunning(session.data)) {
    const { document } = await session.client.call('get-setting', { params: { name: 'masking' } });
    return MaskingSettings.parse(document).patterns;
  }
  const { openStoredHistory } = await import('../../runtime/local/stored-history.ts');
  const stored = openStoredHistory(session.data);
  return (await stored?.listPatterns().finally(stored[Symbol.dispose])) ?? [];
}
