import { type Document, visit } from 'yaml';
import type * as z from 'zod';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { maxRunbookLength, RunbookDefinition, type RunbookProblem } from '../../../contracts/runbooks/definition.ts';
import { findKeyOffset, parseYamlDocument } from '../../../shared/common/parse-yaml.ts';
import { controlCharacters, normalizeLine } from '../../../text/text.ts';
import { formatRunbookProblem } from '../../../views/runbooks/definition.ts';
import { findLiteralCredential } from '../../platform/common/redaction.ts';
import type { CommandGuard } from '../../policy/command-guard/guard.ts';
import { type Issue, validateDefinition } from './validate.ts';

/** `definition` is set if the source matches the schema, even if there are other errors. */
export interface ParsedRunbook {
  definition?: RunbookDefinition;
  problems: RunbookProblem[];
}

type LocatedIssue = Issue & { offset?: number };

const maxDepth = 40;
const maxProblems = 100;

/**
 * Parses a runbook and reports its problems with their positions. It never throws.
 *
 * @param guard - If given, expressions and commands are checked too, as activation requires.
 */
export function parseRunbook(source: string, guard?: CommandGuard): ParsedRunbook {
  const { document, lineCounter } = parseYamlDocument(source.slice(0, maxRunbookLength));
  const locate = (issues: readonly LocatedIssue[]): RunbookProblem[] =>
    issues
      .toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'))
      .slice(0, maxProblems)
      .map(({ severity, path, message, offset = findKeyOffset(document, path) }) => {
        const { line, col } = lineCounter.linePos(offset);
        return {
          severity,
          line,
          column: col,
          path: normalizeLine(path.join('.'), 200),
          message: normalizeLine(message, 500),
        };
      });
  const syntaxErrors = findSyntaxErrors(source, document);
  if (syntaxErrors.length > 0) return { problems: locate(syntaxErrors) };
  const { data: definition, error } = RunbookDefinition.safeParse(document.toJS(), {
    error: ({ input }) => (input === undefined ? 'this field is required' : undefined),
  });
  if (definition === undefined) return { problems: locate(error.issues.flatMap(toIssues)) };
  const issues = guard === undefined ? [] : validateDefinition(definition, guard);
  return { definition, problems: locate([...findCredentialErrors(definition, document), ...issues]) };
}

/** Viewers can read the source of every version, including its comments. */
function findCredentialErrors(definition: RunbookDefinition, document: Document): Issue[] {
  const comments: unknown[] = [document.commentBefore, document.comment];
  visit(document, { Node: (_, { commentBefore, comment }) => void comments.push(commentBefore, comment) });
  const path = findLiteralCredential(definition) ?? (findLiteralCredential(comments) && []);
  const message = 'contains a credential, which every viewer could read: store it as the credential of a connection';
  return path === undefined ? [] : [{ severity: 'error', path, message }];
}

/**
 * Like `parseRunbook`, for callers that need a valid runbook.
 *
 * @throws MendgateError `Unprocessable`, with all errors as `problems`.
 */
export function requireValidRunbook(source: string, guard?: CommandGuard): RunbookDefinition {
  const { definition, problems } = parseRunbook(source, guard);
  const errors = problems.filter(({ severity }) => severity === 'error');
  if (definition !== undefined && errors.length === 0) return definition;
  throw new MendgateError(
    'Unprocessable',
    `the runbook is invalid: ${errors.slice(0, 3).map(formatRunbookProblem).join('; ')}`,
    'Correct it, and check it with `mendgate runbooks validate`.',
    { problems: errors },
  );
}

function findSyntaxErrors(source: string, document: Document): LocatedIssue[] {
  const toError = (message: string, offset = 0): LocatedIssue => ({ severity: 'error', path: [], message, offset });
  if (source.length > maxRunbookLength)
    return [toError(`too long: found ${source.length} characters, max ${maxRunbookLength}`)];
  const errors = [...document.errors, ...document.warnings].map(({ message, pos }) => toError(message, pos[0]));
  if (errors.length > 0) return errors;
  // A reviewer must be able to read what runs.
  visit(document, {
    Scalar(_, { value, range }) {
      if (String(value).search(controlCharacters) >= 0)
        errors.push(toError('remove the control characters', range?.[0]));
    },
    Collection(_, { range }, ancestors) {
      if (ancestors.length <= maxDepth) return undefined;
      errors.push(toError('nested too deeply', range?.[0]));
      return visit.BREAK;
    },
  });
  return errors;
}

function toIssues(issue: z.core.$ZodIssue): Issue[] {
  if (issue.code === 'unrecognized_keys')
    return issue.keys.map((key) => ({ severity: 'error', path: [...issue.path, key], message: 'unknown field' }));
  const { message } = issue.code === 'invalid_key' ? (issue.issues[0] ?? issue) : issue;
  return [{ severity: 'error', path: issue.path, message }];
}
