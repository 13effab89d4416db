import {
  type Configuration,
  type EntryRef,
  isSecretKey,
  listEntrySecrets,
  type Problem,
  type SecretReference,
  type SectionName,
  sectionNames,
} from '../../contracts/configuration/document.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import { type EntryContext, type Installation, type Stored, type StoredEntries, storedSecret } from './section.ts';
import { getSection } from './sections/registry.ts';

/** What the server has of every section. */
export type Snapshot = Record<SectionName, StoredEntries<object>>;

/** Which differences become changes. */
export interface DiffOptions {
  /** Selects the declared entries to apply. By default, all are. */
  shouldApply?(entry: EntryRef): boolean;
  /** Selects the entries of which only the secrets are applied. They keep their stored keys, or stay deleted. */
  shouldKeepFields?(entry: EntryRef): boolean;
  /** Selects the undeclared entries to delete. By default, none is. */
  shouldPrune?(entry: EntryRef): boolean;
  /** Selects the stored secrets to write again. They cannot be read, so nothing else shows that one has changed. */
  isSecretChanged?(secret: SecretReference): boolean;
  /** Selects the entries that may bring back a removed user, or a removed or disabled webhook. By default, none may. */
  mayRestore?(entry: EntryRef): boolean;
}

/** The change of one entry. It has no secret. */
export interface Change extends EntryRef {
  action: 'create' | 'update' | 'delete';
  /** What it replaces. Null if that is a removed user or webhook. */
  stored: Stored<object> | null | undefined;
  /** The entry that it writes, with every default filled in. */
  entry: object | undefined;
  /** The secrets that it writes. */
  secrets: SecretReference[];
}

/** The difference between a document and an installation. */
export interface Difference {
  /** In the order of the sections. */
  changes: Change[];
  /** What is declared, but is not applied on purpose. */
  warnings: Problem[];
  /** The entries that are kept although they are not declared. */
  undeclared: EntryRef[];
}

const removedNotice =
  'was removed on the server, and stays removed. Delete the entry, or restore the access in the console first';

/** Compares a document with what the server has. */
export function diffConfiguration(
  document: Configuration,
  snapshot: Snapshot,
  installation: Installation,
  options: DiffOptions,
): Difference {
  const { changes, warnings, undeclared }: Difference = { changes: [], warnings: [], undeclared: [] };
  for (const section of sectionNames) {
    const { explainSkip, explainKept } = getSection(section);
    for (const [name, entry] of Object.entries<object>(document[section])) {
      const ref = { section, name };
      if (options.shouldApply?.(ref) === false) continue;
      const stored = snapshot[section].get(name);
      if (stored === undefined && options.shouldKeepFields?.(ref)) continue;
      const mayRestore = options.mayRestore?.(ref) ?? false;
      const context = { ...installation, name, stored: stored ?? undefined, mayRestore };
      const skipped = stored === null && !mayRestore ? removedNotice : explainSkip?.(entry, context);
      const message = skipped ?? explainKept?.(entry, context);
      if (message !== undefined) warnings.push({ path: [section, name], message });
      const write = skipped === undefined && diffEntry(ref, entry, context, options);
      if (write) changes.push({ ...ref, action: stored ? 'update' : 'create', stored, ...write });
    }
    for (const [name, stored] of snapshot[section]) {
      if (stored === null || Object.hasOwn(document[section], name)) continue;
      const ref = { section, name };
      const context = { ...installation, name, stored, mayRestore: false };
      const write = stored.initial ? diffEntry(ref, stored.initial, context, {}) : { entry: undefined, secrets: [] };
      if (write === undefined) continue;
      if (options.shouldPrune?.(ref)) changes.push({ ...ref, action: 'delete', stored, ...write });
      else undeclared.push(ref);
    }
  }
  return { changes, warnings, undeclared };
}

/** Returns what must be written to make the stored entry the declared one, or undefined if nothing must. */
function diffEntry(ref: EntryRef, declared: object, context: EntryContext<object>, options: DiffOptions) {
  const { isSecretChanged, shouldKeepFields } = options;
  const { complete, keepsSecrets, hasOneSecret } = getSection(ref.section);
  const completed = complete?.(declared, context) ?? declared;
  const before = context.stored?.entry;
  // A secret is only sent to the address that is declared with it.
  const keepsFields = before && shouldKeepFields?.(ref) && (keepsSecrets?.(completed, before, context) ?? true);
  const entry = keepsFields ? copyVariables(ref, completed, before) : completed;
  const isEqual = before && isJsonEqual(toComparable(ref.section, before), toComparable(ref.section, entry));
  const areUsable = before && (isEqual || (keepsSecrets?.(entry, before, context) ?? true));
  const storedKeys = listEntrySecrets(ref, before ?? {}).map(({ key }) => key);
  const named = listEntrySecrets(ref, entry);
  const due = named.filter(
    (secret) => !areUsable || isSecretChanged?.(secret) || !(hasOneSecret || storedKeys.includes(secret.key)),
  );
  if (isEqual && due.length === 0) return undefined;
  return { entry, secrets: hasOneSecret && due.length > 0 ? named : due };
}

/** Returns a stored entry in which each secret has the variable that is declared for it. */
function copyVariables(ref: EntryRef, declared: object, stored: object): object {
  const storedKeys = listEntrySecrets(ref, stored).map(({ key }) => key);
  const named = listEntrySecrets(ref, declared).filter(({ key }) => storedKeys.includes(key));
  return { ...stored, ...Object.fromEntries(named.map(({ key, variable }) => [key, variable])) };
}

/** Returns an entry without the names of its variables, which the server does not know. */
export function toComparable(section: SectionName, entry: object): object {
  const fields = Object.entries(entry).flatMap(([key, value]) => {
    if (value === undefined) return [];
    if (!isSecretKey(key)) return [[key, value]];
    return getSection(section).hasOneSecret ? [] : [[key, storedSecret]];
  });
  return Object.fromEntries(fields);
}
