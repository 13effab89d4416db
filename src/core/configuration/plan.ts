import {
  type Configuration,
  type EntryRef,
  type Problem,
  type SecretReference,
  type SectionName,
  sectionNames,
} from '../../contracts/configuration/document.ts';
import { type Change, type Difference, type DiffOptions, diffConfiguration, type Snapshot } from './diff.ts';
import type { Installation, SecretValues, State, Target } from './section.ts';
import { getSection } from './sections/registry.ts';

/** Returns the value of a secret, or undefined if it is not set. */
export type SecretReader = (secret: SecretReference) => Promise<string | undefined> | string | undefined;

/** A difference that was checked. An entry that has a problem has no change. */
export interface ConfigurationPlan extends Difference {
  problems: Problem[];
}

type Entries = Record<SectionName, Map<string, object>>;

/** Reads what the server has of every section. */
export async function readSnapshot(target: Target, document?: Configuration): Promise<Snapshot> {
  const read = async (section: SectionName) =>
    [section, await getSection(section).read(target, Object.keys(document?.[section] ?? {}))] as const;
  return Object.fromEntries(await Promise.all(sectionNames.map(read))) as Snapshot;
}

/**
 * Compares a document with an installation, and checks the changes together. It writes nothing.
 *
 * @param options.readSecret - Is called only for the secrets that must be written. Without it, no secret is checked.
 */
export async function planConfiguration(
  target: Target,
  document: Configuration,
  { readSecret, ...options }: DiffOptions & { readSecret?: SecretReader | undefined },
): Promise<ConfigurationPlan> {
  const snapshot = await readSnapshot(target, document);
  const difference = diffConfiguration(document, snapshot, target, options);
  const result = predictResult(snapshot, difference.changes);
  const problems = [
    ...checkDocument(document, target),
    ...checkReferences(result, difference.changes),
    ...(await Array.fromAsync(checkChanges(difference.changes, target, result, readSecret))),
  ];
  const isValid = ({ section, name }: Change) => !problems.some(({ path }) => path[0] === section && path[1] === name);
  return { ...difference, changes: difference.changes.filter(isValid), problems };
}

function predictResult(snapshot: Snapshot, changes: readonly Change[]): Entries {
  const result = {} as Entries;
  for (const section of sectionNames)
    result[section] = new Map(
      [...snapshot[section]].flatMap(([name, stored]) => (stored ? [[name, stored.entry]] : [])),
    );
  for (const { section, name, entry } of changes)
    if (entry === undefined) result[section].delete(name);
    else result[section].set(name, entry);
  return result;
}

function* checkDocument(document: Configuration, installation: Installation): Generator<Problem> {
  for (const section of sectionNames)
    for (const [name, entry] of Object.entries<object>(document[section]))
      for (const { path, message } of getSection(section).checkDeclared?.(entry, { ...installation, name }) ?? [])
        yield { path: [section, name, ...path], message };
}

/** A reference that is already broken on the server is no problem of the document, unless its entry changes. */
function* checkReferences(result: Entries, changes: readonly Change[]): Generator<Problem> {
  const isChanged = (entry: EntryRef) =>
    changes.some(({ section, name }) => section === entry.section && name === entry.name);
  for (const section of sectionNames)
    for (const [name, entry] of result[section])
      for (const reference of getSection(section).listReferences?.(entry, name) ?? []) {
        if (result[reference.section].has(reference.name)) continue;
        const isPruned = isChanged(reference);
        if (!isPruned && !isChanged({ section, name })) continue;
        const problem = isPruned ? 'is not declared, and would be deleted' : 'does not exist';
        const message = `names ${reference.section}.${reference.name}, which ${problem}`;
        yield { path: [section, name, ...reference.path], message };
      }
}

async function* checkChanges(
  changes: readonly Change[],
  installation: Installation,
  entries: Entries,
  readSecret: SecretReader | undefined,
): AsyncGenerator<Problem> {
  const result = entries as unknown as State;
  for (const change of changes) {
    const { section, name, entry } = change;
    const { check, checkReplaced } = getSection(section);
    const stored = change.stored ?? undefined;
    const secrets = readSecret ? await readSecrets(change, readSecret) : {};
    const context = { ...installation, name, stored, mayRestore: false, result, secrets };
    const missing = change.secrets.filter(({ key }) => readSecret && secrets[key] === undefined);
    const problems: Problem[] = [
      ...missing.map(({ key, variable }) => ({ path: [key], message: `the secret ${variable} is not set` })),
      ...(entry && check ? await Array.fromAsync(check(entry, context)) : []),
      ...(stored && checkReplaced ? checkReplaced(stored.entry, context) : []),
    ];
    for (const problem of problems) yield { ...problem, path: [section, name, ...problem.path] };
  }
}

/** Reads the secrets of a change. A file or a Kubernetes Secret often adds a line break, so white space is trimmed. */
export async function readSecrets({ secrets }: Change, readSecret: SecretReader): Promise<SecretValues> {
  const values: Record<string, string | undefined> = {};
  for (const secret of secrets) values[secret.key] = (await readSecret(secret))?.trim() || undefined;
  return values;
}
