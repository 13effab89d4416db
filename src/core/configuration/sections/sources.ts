import type * as z from 'zod';
import type { Entry, Problem } from '../../../contracts/configuration/document.ts';
import { PutEvidenceSourceRequest } from '../../../contracts/diagnosis/evidence-sources.ts';
import { ConnectRepositoryRequest, everyProject, identifyRepository } from '../../../contracts/gitops/repository.ts';
import { parseFields } from '../../../shared/configuration/parse.ts';
import { assertValidRepository, normalizeRepositoryUrl } from '../../planning/gitops/repositories.ts';
import {
  findRefusal,
  readEach,
  referToEach,
  type SecretValues,
  type Section,
  secretQuery,
  storedSecret,
} from '../section.ts';

type SourceEntry = Entry<'evidenceSources'>;

/** Checks the value of a secret against the field of the request that carries it. No message quotes the value. */
const checkSecret = (key: string, secrets: SecretValues, field: z.ZodType): Problem[] =>
  parseFields(field, secrets[key]).problems.map(({ message }) => ({ path: [key], message: `its value ${message}` }));

/** The section `evidenceSources`. */
export const evidenceSources: Section<SourceEntry> = {
  routes: ['put-evidence-source', 'delete-evidence-source'],
  async read({ client }) {
    const names = (await client.call('list-evidence-sources')).items.map(({ name }) => name);
    return readEach<SourceEntry>(names, async (source) => {
      const { body, etag } = await client.callWithEtag('get-evidence-source', { params: { source } });
      const { name: _, hasCredential, ...entry } = body;
      return { entry: { ...entry, credentialEnv: hasCredential ? storedSecret : undefined }, etag };
    });
  },
  complete(entry, { evidenceSetup }) {
    const parse = () => evidenceSetup.parse(entry.config).config;
    return findRefusal([], parse).length > 0 ? entry : { ...entry, config: parse() };
  },
  keepsSecrets(entry, before, { name, evidenceSetup }) {
    const toSource = ({ config }: SourceEntry) => ({ name, config, hasCredential: true });
    return evidenceSetup.hasSameAddress(toSource(entry), toSource(before));
  },
  listReferences: ({ project }) =>
    project === undefined ? [] : [{ section: 'projects', name: project, path: ['project'] }],
  check({ config, credentialEnv }, { evidenceSetup, secrets }) {
    const problems = findRefusal(['config'], () => evidenceSetup.parse(config));
    if (problems.length > 0) return problems;
    const { credential } = evidenceSetup.parse(config).type;
    const path = ['credentialEnv'];
    if (credentialEnv === undefined)
      return credential?.isRequired ? [{ path, message: `is required: ${credential.description}` }] : [];
    if (credential === undefined) return [{ path, message: `is not allowed for a source of type ${config.type}` }];
    return checkSecret('credentialEnv', secrets, PutEvidenceSourceRequest.shape.credential);
  },
  async put({ credentialEnv, ...entry }, { client, name, precondition, secrets }) {
    const body = { ...entry, credential: credentialEnv === undefined ? null : secrets.credentialEnv };
    await client.call('put-evidence-source', { params: { source: name }, query: secretQuery, body, ...precondition });
  },
  remove: ({ client, name }) => client.call('delete-evidence-source', { params: { source: name } }),
};

/** The section `repositories`. Only the Git host can tell whether a token has the right access, so writing checks that. */
export const repositories: Section<Entry<'repositories'>> = {
  routes: ['connect-repository', 'disconnect-repository'],
  async read({ client }) {
    const names = (await client.call('list-repositories')).items.map(({ id }) => id);
    return readEach<Entry<'repositories'>>(names, async (repository) => {
      const { body, etag } = await client.callWithEtag('get-repository', { params: { repository } });
      const { provider, url, mappings, reading, isReadOnly } = body;
      const tokens = { tokenEnv: isReadOnly ? undefined : storedSecret, readTokenEnv: reading && storedSecret };
      return { entry: { provider, url, mappings, reading, ...tokens }, etag };
    });
  },
  complete: (entry) => ({
    ...entry,
    url: normalizeRepositoryUrl(entry.url),
    reading: entry.reading ?? (entry.readTokenEnv === undefined ? undefined : { projects: [], paths: [] }),
  }),
  keepsSecrets: (entry, before) => entry.provider === before.provider,
  listReferences: ({ reading }) =>
    referToEach('projects', ['reading', 'projects'], reading?.projects).filter(({ name }) => name !== everyProject),
  *check(entry, { name, stored, result, secrets }) {
    const { url, reading, tokenEnv, readTokenEnv } = entry;
    yield* findRefusal([], () => assertValidRepository(entry));
    if (stored && stored.entry.url !== url) yield { path: ['url'], message: 'cannot be changed. Use another name' };
    for (const [id, other] of result.repositories)
      if (id !== name && identifyRepository(other.url) === identifyRepository(url))
        yield { path: ['url'], message: `is also the URL of repositories.${id}` };
    if (readTokenEnv === undefined && reading) yield { path: ['readTokenEnv'], message: 'is required for reading' };
    if (tokenEnv === undefined && !reading) yield { path: [], message: 'needs tokenEnv, readTokenEnv or both' };
    for (const key of ['tokenEnv', 'readTokenEnv'])
      yield* checkSecret(key, secrets, ConnectRepositoryRequest.shape.token);
  },
  async put({ provider, url, mappings, reading, tokenEnv }, { client, name, precondition, secrets }) {
    const body = {
      provider,
      url,
      mappings,
      token: tokenEnv === undefined ? null : secrets.tokenEnv,
      reading: reading ? { ...reading, token: secrets.readTokenEnv } : null,
    };
    await client.call('connect-repository', {
      params: { repository: name },
      query: secretQuery,
      body,
      ...precondition,
    });
  },
  remove: ({ client, name }) => client.call('disconnect-repository', { params: { repository: name } }),
};
