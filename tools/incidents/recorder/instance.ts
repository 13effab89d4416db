/**
 * One installation of an application, isolated by a namespace suffix. Each scenario gets its own instance, so scenarios
 * can run concurrently and need no rollback. The suffix is removed from recordings.
 */
export interface AppInstance {
  /** Adds the suffix to every namespace reference in a JSON value. */
  addSuffix<T>(value: T): T;
  /** Adds the suffix to a namespace name. */
  namespace(name: string): string;
  readonly suffix: string;
  /** The suffixed namespace names. */
  readonly namespaces: readonly string[];
}

/** Creates the name mapping for the instance with the given number. */
export function createInstance(namespaces: readonly string[], number: number): AppInstance {
  const suffix = `-copy${number}`;
  const names = namespaces.map((namespace) => namespace.replaceAll('.', '\\.')).join('|');
  // Matches `namespace` values, object references ("Deployment books/cart") and DNS names ("cart.books.svc").
  const namespacePattern = new RegExp(
    `(?<="namespace":"|"kubernetes\\.io/metadata\\.name":"|"[A-Z][A-Za-z]+ )(?:${names})(?=["/])|(?<=[a-z0-9]\\.)(?:${names})(?=\\.svc\\b|[:/"\\s,;])`,
    'g',
  );
  return {
    suffix,
    namespaces: namespaces.map((name) => `${name}${suffix}`),
    namespace: (name) => `${name}${suffix}`,
    addSuffix: <T>(value: T): T =>
      JSON.parse(JSON.stringify(value).replace(namespacePattern, (name) => `${name}${suffix}`)) as T,
  };
}

const suffixPattern = /-copy\d+(?![\w])/g;
/** Removes all instance suffixes from the text. */
export const stripInstanceSuffix = (text: string): string => text.replace(suffixPattern, '');
