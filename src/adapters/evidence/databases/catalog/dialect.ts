// What a query of a catalog may use, and the types that its compiler shares.
import type { CatalogColumn } from '../../../../core/platform/ports/evidence-sources.ts';

/** A relation that may be read. Each list of columns is separated by white space. */
export interface Relation {
  /** What the server reads: a qualified name, or a subquery in parentheses. The default is in `pg_catalog`. */
  from?: string;
  /** The extension that must own `from`. Without that check, a user could create a view with the same name. */
  extension?: string;
  columns: string;
  /** Columns that `*` leaves out, because they are rarely needed or some versions lack them. */
  further?: string;
  /** Columns with code that users wrote, which can contain credentials. */
  definitions?: string;
  /** Columns with the statements of clients, whose literals are an application's data. */
  statements?: string;
  /** Writes what is read in place of a column, given the relation's alias. */
  computed?: Readonly<Record<string, (alias: string) => string>>;
}

/** The SQL of one engine. */
export interface Dialect {
  engine: 'postgres' | 'mysql';
  relations: Readonly<Record<string, Relation>>;
  /** Functions without side effects, whose result is not much larger than their longest argument. */
  functions: readonly string[];
  /** Functions whose result is cut, because nested calls could build a text of any size. */
  growingFunctions: readonly string[];
  /** Functions that return code that users wrote. */
  definitionFunctions: readonly string[];
  /** The functions that may be in `FROM`, with their columns. */
  tableFunctions: Readonly<Record<string, readonly string[]>>;
  operators: readonly string[];
  /** The types of casts, by the name that the parser gives them. */
  types: Readonly<Record<string, string>>;
}

/** An expression as it is sent. A query can only return a `masked` one, so that it cannot reveal a secret piece by piece. */
export interface Value extends CatalogColumn {
  sql: string;
  /** The text of a string constant. */
  literal?: string;
  /** Set if NULL is selected in its place, and the result leaves it out. */
  unavailable?: UnavailableColumn;
}

/** A query is not allowed. The message says what is. */
export class Refusal extends Error {}

/** A query names a column that is not listed, or that the server lacks. */
export class UnavailableColumn extends Refusal {}

/** Splits a list of names. */
export const splitNames = (names = ''): string[] => names.match(/\S+/g) ?? [];

/** Looks up a name that a model wrote, which may also be that of an inherited property. */
export const findListed = <T>(table: Readonly<Record<string, T>>, name: string): T | undefined =>
  Object.hasOwn(table, name) ? table[name] : undefined;

/** Writes a string constant that ends in the same place whether or not the server treats a backslash as an escape. */
export const quoteText = (text: string, engine: Dialect['engine']): string =>
  `${engine === 'postgres' ? 'E' : ''}'${text.replace(/['\\]/g, '$&$&')}'`;

/** Writes names as the constants of an `IN` list, which is valid even if there are none. */
export const quoteList = (names: readonly string[], engine: Dialect['engine']): string =>
  names.map((name) => quoteText(name, engine)).join(', ') || 'NULL';

/** Longer than what is shown of a definition, so that the cut cannot keep a shown credential from being recognized. */
export const maxDefinitionLength = 8000;

/**
 * The limit of a subquery that must not be merged into its parent. The server would otherwise copy its expressions to each
 * place that uses them, and test the parent's conditions on rows that the subquery hides, which an error can reveal.
 */
export const subqueryRows = 2 ** 31 - 1;
