const maxSubstitutions = 64;
/** The start of a command, process or arithmetic substitution, also across a continued line. */
const substitutionStart = /[$<>](?:\\\n)*\(|\$(?:\\\n)*\[/g;

/**
 * Whether a script must not be given to the Bash parser, which reads the text again for each level of nested substitutions.
 * All of them count, because only the parser can tell which ones are nested.
 */
export const hasTooManySubstitutions = (source: string, limit = maxSubstitutions): boolean =>
  (source.match(substitutionStart)?.length ?? 0) > limit;
