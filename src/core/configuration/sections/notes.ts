import type { Entry } from '../../../contracts/configuration/document.ts';
import { NoteSubject } from '../../../contracts/notes/note.ts';
import { parseFields } from '../../../shared/configuration/parse.ts';
import { sanitizeText } from '../../../text/text.ts';
import { formatSubject } from '../../../views/notes/notes.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { readEach, type Section } from '../section.ts';

/** The ID of a cluster can have slashes, so a name writes them as `%2F`. */
const toName = (subject: NoteSubject): string =>
  formatSubject({ ...subject, cluster: subject.cluster?.replaceAll('%', '%25').replaceAll('/', '%2F') });

function toSubject(name: string): NoteSubject {
  if (!name.includes('/') && !name.includes(':')) return { service: name };
  if (NoteSubject.safeParse({ arn: name }).success || !name.includes('/')) return { arn: name };
  const [cluster = '', namespace, ...workload] = name.split('/');
  return {
    cluster: cluster.replaceAll('%2F', '/').replaceAll('%25', '%'),
    namespace,
    workload: workload.length > 0 ? workload.join('/') : undefined,
  };
}

/** The section `notes`. */
export const notes: Section<Entry<'notes'>> = {
  routes: ['save-note', 'delete-note'],
  async read({ client }) {
    const ids = new Map((await client.call('list-notes')).items.map((note) => [toName(note), note.id]));
    return readEach(ids.keys(), async (name) => {
      const { body, etag } = await client.callWithEtag('get-note', { params: { note: ids.get(name) ?? '' } });
      return { entry: { text: body.text, informational: body.informational }, etag, id: body.id };
    });
  },
  complete: (entry) => ({ ...entry, text: redactText(sanitizeText(entry.text)).trim() }),
  checkDeclared: (_, { name }) =>
    parseFields(NoteSubject, toSubject(name)).problems.map(({ path, message }) => ({
      path: [],
      message: `must be CLUSTER/NAMESPACE[/WORKLOAD], an ARN or a probed service: ${path.join('.')} ${message}`,
    })),
  *check(_, { name, clusters, result }) {
    const { cluster } = toSubject(name);
    const named = result.webhooks.values().flatMap((webhook) => [webhook.cluster, ...(webhook.clusters ?? [])]);
    if (cluster !== undefined && ![...clusters, ...named].includes(cluster))
      yield { path: [], message: `no cluster named ${cluster} is connected` };
  },
  put: async (entry, { client, name, precondition }) =>
    (await client.call('save-note', { body: { ...toSubject(name), ...entry }, ...precondition })).warnings,
  remove: ({ client, stored, precondition }) =>
    client.call('delete-note', { params: { note: stored?.id ?? '' }, ...precondition }),
};
