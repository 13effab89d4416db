import { MendgateError } from '../../../contracts/common/errors.ts';

// Primary result codes (sqlite.org/rescode.html).
const busy = 5;
const locked = 6;
const nomem = 7;
const readonly = 8;
const ioerr = 10;
const corrupt = 11;
const full = 13;
const cantopen = 14;
const notadb = 26;

/** Converts a SQLite or file system error to a `MendgateError` with a hint. */
export function mapSqliteError(error: unknown, path: string): MendgateError {
  if (error instanceof MendgateError) return error;
  const sqliteError = error as { errcode?: unknown; code?: unknown; message?: unknown };
  const message = typeof sqliteError?.message === 'string' ? sqliteError.message : String(error);
  const unavailable = (problem: string, hint: string) =>
    new MendgateError('Unavailable', `${path}: ${problem} (${message})`, hint);
  // The low byte of an extended result code is the primary code.
  const code = typeof sqliteError?.errcode === 'number' ? sqliteError.errcode & 0xff : undefined;
  switch (code) {
    case busy:
    case locked:
      return new MendgateError('Contended', `${path} is being written by another process`, 'Try again in a moment.');
    case notadb:
      return unavailable(
        'not a SQLite database',
        'This is not a Mendgate data directory. Use another directory, move the file, or restore it from a backup.',
      );
    case corrupt:
      return unavailable(
        'the database is corrupt',
        'Restore it from a backup, or move the file to start with an empty database.',
      );
    case full:
      // Webhook senders receive this message, so it has no path.
      return new MendgateError(
        'Unavailable',
        'the disk is full',
        'Free up disk space. Unacknowledged writes were not saved.',
      );
    case ioerr:
    case nomem:
      return unavailable('reading or writing failed', 'Check the disk and available memory.');
    case readonly:
    case cantopen:
      return unavailable('the file cannot be opened for writing', 'Give this user write permission.');
    default:
  }
  if (sqliteError?.code === 'ERR_INVALID_STATE') {
    return unavailable('the database is closed', 'The server is shutting down. Try again after it restarts.');
  }
  // A file system error from opening or creating the file.
  if (typeof sqliteError?.code === 'string' && /^E[A-Z]+$/.test(sqliteError.code)) {
    return unavailable(
      'the file cannot be opened',
      'Check that the directory exists and that this user has write permission.',
    );
  }
  return new MendgateError(
    'Internal',
    `${path}: ${message}`,
    'This is a bug in Mendgate. Please report it and include the log line.',
  );
}
