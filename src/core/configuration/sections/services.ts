import { MendgateError } from '../../../contracts/common/errors.ts';
import { GuardSettings } from '../../../contracts/config/guard.ts';
import type { Entry } from '../../../contracts/configuration/document.ts';
import { parseRunbook } from '../../planning/runbooks/parse.ts';
import { normalizeSource } from '../../planning/runbooks/store.ts';
import { isJsonEqual } from '../../platform/common/json.ts';
import { loadCommandGuard } from '../../policy/command-guard/guard.ts';
import { defaultIntervalMinutes, parseStorableManifest } from '../../probes/services/manifests.ts';
import { findRefusal, readEach, referToEach, type Section } from '../section.ts';

const describeOtherName = (name: string) => ({
  path: ['source'],
  message: `has the name ${name}, which must be its key`,
});

/** The section `runbooks`. Drafts and earlier versions are work in progress and history, and are left alone. */
export const runbooks: Section<Entry<'runbooks'>> = {
  routes: ['save-runbook', 'activate-runbook', 'share-runbook', 'deactivate-runbook'],
  async read({ client }) {
    const { items } = await client.call('list-runbooks');
    const versions = new Map(items.flatMap(({ name, active }) => (active ? [[name, active.version]] : [])));
    return readEach<Entry<'runbooks'>>(versions.keys(), async (name) => {
      const request = { params: { runbook: name }, query: { version: versions.get(name) } };
      const { runbook, version } = await client.call('get-runbook', request);
      return { entry: { projects: runbook.limitedTo, source: version.source } };
    });
  },
  complete: (entry) => ({ ...entry, source: normalizeSource(entry.source) }),
  listReferences: ({ projects }) => referToEach('projects', ['projects'], projects),
  async *check({ projects, source }, { name, stored, result }) {
    if (stored && projects !== undefined && !isJsonEqual(projects, stored.entry.projects))
      yield { path: ['projects'], message: 'cannot be changed. Leave it out to share the runbook with all projects' };
    const settings = GuardSettings.safeParse(result.settings.get('guard')).data;
    const { definition, problems } = parseRunbook(source, settings && (await loadCommandGuard(settings)));
    if (definition && definition.name !== name) yield describeOtherName(definition.name);
    for (const { severity, path, message, line } of problems)
      if (severity === 'error') yield { path: ['source'], message: path ? `${path}: ${message}` : message, line };
  },
  async put({ projects, source }, { client, name, stored }) {
    const params = { runbook: name };
    // The difference has not shown an inactive runbook, whose earlier versions must not reach other projects.
    const inactive = stored ? undefined : (await client.call('list-runbooks')).items.find((item) => item.name === name);
    if (inactive && !isJsonEqual(projects, inactive.limitedTo))
      throw new MendgateError(
        'Unprocessable',
        'an inactive runbook has this name and other projects',
        'Use another name.',
      );
    const { version } = await client.call('save-runbook', { body: { source, limitedTo: projects } });
    const { runbook, stepsToConfirm } = await client.call('get-runbook', { params, query: { version } });
    // Every step is the owner's own text, which the difference has shown in full.
    await client.call('activate-runbook', { params, body: { version, confirmedSteps: stepsToConfirm } });
    if (projects === undefined && runbook.limitedTo) await client.call('share-runbook', { params });
  },
  remove: ({ client, name }) => client.call('deactivate-runbook', { params: { runbook: name } }),
};

/** The section `serviceManifests`. */
export const serviceManifests: Section<Entry<'serviceManifests'>> = {
  routes: ['save-manifest', 'delete-manifest'],
  async read({ client }) {
    const names = (await client.call('list-manifests')).items.map(({ name }) => name);
    return readEach<Entry<'serviceManifests'>>(names, async (manifest) => {
      const { body, etag } = await client.callWithEtag('get-manifest', { params: { manifest } });
      return { entry: { intervalMinutes: body.intervalMinutes, source: normalizeSource(body.source) }, etag };
    });
  },
  complete: ({ intervalMinutes = defaultIntervalMinutes, source }) => ({
    intervalMinutes,
    source: normalizeSource(source),
  }),
  check({ source }, context) {
    const problems = findRefusal(['source'], () => parseStorableManifest(source));
    if (problems.length > 0) return problems;
    const { name } = parseStorableManifest(source);
    return name === context.name ? [] : [describeOtherName(name)];
  },
  async put(body, { client, precondition }) {
    await client.call('save-manifest', { body, ...precondition });
  },
  remove: ({ client, name }) => client.call('delete-manifest', { params: { manifest: name } }),
};
