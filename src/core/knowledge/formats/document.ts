import { MendgateError } from '../../../contracts/common/errors.ts';
import type { DocumentRef } from '../../../contracts/knowledge/document.ts';
import { EncodingError } from '../../../text/decode.ts';
import { capitalize } from '../../../text/text.ts';

/** A part of a document with its heading, which may be empty. */
export interface Section {
  title: string;
  text: string;
}

/** The most characters in the title of a document or a section. */
export const maxTitleLength = 200;

/** A page, ticket, thread or log. `path` says where it is, as in `tickets.csv#INC0010001`. */
export interface ParsedDocument extends Omit<DocumentRef, 'id'> {
  kind: 'document';
  sections: Section[];
  /** Identifies a ticket within its tracker, whichever file it is in. */
  ticketKey?: string;
}

/** A file, archive entry or row that was skipped. */
export interface ParseError {
  kind: 'error';
  path: string;
  message: string;
}

/** What a parser yields. */
export type ParseResult = ParsedDocument | ParseError;

/** Creates the error that a parser throws when it cannot continue with a file. */
export const invalidFile = (message: string, hint: string): MendgateError =>
  new MendgateError('InvalidInput', message, hint);

/** Converts an exception to a result. Exceptions from parser libraries mean that the file is malformed. */
export function toParseError(path: string, error: unknown): ParseError {
  if (error instanceof MendgateError) return { kind: 'error', path, message: `${error.message}. ${error.hint}` };
  if (error instanceof EncodingError) return { kind: 'error', path, message: `${capitalize(error.message)}.` };
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error;
  const reason = cause instanceof Error ? cause.message : String(cause);
  return { kind: 'error', path, message: `The file cannot be read (${reason}). Export it again.` };
}

/** Returns the last segment of a path. */
export const getFileName = (path: string): string => path.split(/[/\\]/).at(-1) ?? path;
