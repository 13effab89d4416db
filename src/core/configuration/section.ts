import type { RouteId } from '../../contracts/api/routes/registry.ts';
import type { SiteConfig } from '../../contracts/api/system.ts';
import { FieldIssues, MendgateError } from '../../contracts/common/errors.ts';
import type { Instant } from '../../contracts/common/time.ts';
import type { Entry, EntryRef, Problem, SectionName } from '../../contracts/configuration/document.ts';
import { defaultTenant } from '../../contracts/tenancy/tenant.ts';
import type { Client } from '../../shared/api/client.ts';
import { addPeriod } from '../../text/text.ts';
import type { EvidenceSetup } from '../platform/ports/evidence-sources.ts';

/** What decides the meaning of a document on one installation. */
export interface Installation {
  tenant: string;
  site: Pick<SiteConfig, 'mode' | 'signIn'>;
  /** The IDs of the tenant's connected clusters, in the server's order. */
  clusters: readonly string[];
  now: Instant;
  evidenceSetup: Pick<EvidenceSetup, 'parse' | 'hasSameAddress'>;
}

/** An installation and its API. Every read and write is a request, so the checks and the audit log of its route apply. */
export interface Target extends Installation {
  client: Client;
  /** The ID of the user whose credential the client sends. */
  user?: string;
}

/** Whether the tenant has the owner and the webhooks that a local server creates. */
export const hasBuiltIns = ({ site, tenant }: Installation): boolean =>
  site.mode === 'local' && tenant === defaultTenant;

/** Takes the place of a variable's name for a secret that is stored. No route returns its value. */
export const storedSecret = '(secret)';

/** The query with which an entry's secret is stored, because a document must not restore revoked access. */
export const secretQuery = { refuseRevoked: 'true' } as const;

/** An entry as the server has it, with every default filled in. */
export interface Stored<Fields> {
  entry: Fields;
  etag?: string | undefined;
  /** The server's own ID, if it is not the entry's name. */
  id?: string;
  /** Set for an entry that always exists. Pruning returns it to this state, in which it is not exported. */
  initial?: Fields;
  /** What an export shows, if that is not `entry`. */
  exported?: Fields;
}

/** What the server has of a section. Null marks an entry whose access an owner has removed. */
export type StoredEntries<Fields> = Map<string, Stored<Fields> | null>;

/** The entries of all sections. */
export type State = { [Name in SectionName]: ReadonlyMap<string, Entry<Name>> };

/** One entry of a document, on one installation. */
export interface EntryContext<Fields> extends Installation {
  name: string;
  stored: Stored<Fields> | undefined;
  /** Whether the entry may bring back access that was revoked. */
  mayRestore: boolean;
}

/** The values of the secrets that a change writes, by their keys. */
export type SecretValues = Readonly<Partial<Record<string, string>>>;

/** An entry that changes, and the configuration that results from all changes. */
export interface CheckContext<Fields> extends EntryContext<Fields> {
  result: State;
  secrets: SecretValues;
}

/** An entry that is being written. */
export interface WriteContext<Fields> {
  client: Client;
  name: string;
  stored: Stored<Fields> | undefined;
  /** Makes the request fail if someone else has changed or created the entry since it was read. */
  precondition: { ifMatch: string | undefined; mustBeNew: boolean };
  secrets: SecretValues;
}

/** A key of an entry that names another entry. */
export interface Reference extends EntryRef {
  path: readonly PropertyKey[];
}

/** How the entries of a section are read, compared, checked and written. Paths start within the entry. */
export interface Section<Fields> {
  /** The routes that change its entries. */
  routes: readonly RouteId[];
  /** Set if the secret keys of an entry make up one stored value, so that they are written together and never compared. */
  hasOneSecret?: true;
  /** @param declared - The names in the document. */
  read(target: Target, declared: readonly string[]): Promise<StoredEntries<Fields>>;
  /** Returns a declared entry as `read` would after it was written. An invalid entry is left to `check`. */
  complete?(entry: Fields, context: EntryContext<Fields>): Fields;
  /** Says why a declared entry is left out, if it is. */
  explainSkip?(entry: Fields, context: EntryContext<Fields>): string | undefined;
  /** Says what remains different from a declared entry on purpose, if anything does. */
  explainKept?(entry: Fields, context: EntryContext<Fields>): string | undefined;
  /** Whether the stored secrets also serve the changed entry. By default, they do. */
  keepsSecrets?(entry: Fields, before: Fields, context: EntryContext<Fields>): boolean;
  listReferences?(entry: Fields, name: string): Reference[];
  /** Finds what is wrong with a declared entry even if it equals the stored one. */
  checkDeclared?(entry: Fields, context: Installation & { name: string }): Iterable<Problem>;
  /** Finds what the server would refuse in a new or changed entry. */
  check?(entry: Fields, context: CheckContext<Fields>): Iterable<Problem> | AsyncIterable<Problem>;
  /** Finds what the server would refuse about changing or deleting a stored entry. */
  checkReplaced?(before: Fields, context: CheckContext<Fields>): Iterable<Problem>;
  /** Creates or replaces an entry, and returns the server's warnings. */
  put(entry: Fields, context: WriteContext<Fields>): Promise<readonly (string | undefined)[] | undefined>;
  /** Omitted if every entry has an `initial` state. */
  remove?(context: WriteContext<Fields>): Promise<unknown>;
}

/** Reads entries one after the other, so that a large section stays within the rate limit. */
export async function readEach<Fields>(
  names: Iterable<string>,
  read: (name: string) => Promise<Stored<Fields>>,
): Promise<StoredEntries<Fields>> {
  const entries: StoredEntries<Fields> = new Map();
  for (const name of new Set(names))
    try {
      entries.set(name, await read(name));
    } catch (error) {
      if (!(error instanceof MendgateError && error.code === 'NotFound')) throw error;
      if (error.extra.reason === 'removed') entries.set(name, null);
    }
  return entries;
}

/** Runs one of the server's own checks, and returns its refusal as problems at or below a key. */
export function findRefusal(path: readonly PropertyKey[], assert: () => unknown): Problem[] {
  try {
    assert();
    return [];
  } catch (error) {
    if (!(error instanceof MendgateError)) throw error;
    const issues = FieldIssues.safeParse(error.extra.issues).data;
    if (issues === undefined) return [{ path, message: `${addPeriod(error.message)} ${error.hint}` }];
    return issues.map((issue) => ({ path: [...path, ...issue.path], message: issue.message }));
  }
}

/** Lists the references of a key that holds a list of names. */
export const referToEach = (section: SectionName, path: PropertyKey[], names: readonly string[] = []): Reference[] =>
  names.map((name, index) => ({ section, name, path: [...path, index] }));
