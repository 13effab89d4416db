import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import type { Instant } from '../../contracts/common/time.ts';
import { generateSigningKey } from '../shared/signing-key.ts';
import { withSpareSpace } from './disk-check.ts';
import {
  assertRestoreFinished,
  type DataLayout,
  getDataLayout,
  initializeDataDirectory,
  makeDirectory,
  mapDirectoryError,
} from './layout.ts';
import { syncDirectory, tempSuffix, writePrivateFile } from './private-file.ts';
import { acquireLock } from './process-lock.ts';

/** The directory that contains all state in local mode. It stays locked until `close` or until the process exits. */
export interface DataDirectory {
  readonly path: string;
  readonly databasePath: string;
  readonly secretsPath: string;
  /** A 32-byte AES key that never changes for this directory. */
  readonly encryptionKey: Uint8Array;
  /** The files of the private keys that sign authorizations and the heads of audit logs. */
  readonly approvalKeyPath: string;
  readonly auditKeyPath: string;
  /** Authenticates the local CLI as the owner. Regenerated at every start. */
  readonly ownerToken: string;
  /** Publishes the address and owner token for local clients. Call it once the server is listening. */
  writeServerInfo(server: { address: string; startedAt: Instant }): void;
  /** Removes the published address and token and releases the lock. */
  close(): void;
}

const LockOwner = z.object({ pid: z.int() });
const encryptionKeyBytes = 32;

/**
 * Opens and locks a data directory, creating it if needed.
 *
 * @throws MendgateError `Conflict` if it is locked, `InvalidInput` if it is not a data directory, `Unavailable` if it
 * cannot be used.
 */
export function openDataDirectory(dir: string): DataDirectory {
  const path = resolve(dir);
  const layout = getDataLayout(path);
  const { release } = lockDataDirectory(path);
  try {
    assertRestoreFinished(path);
    withSpareSpace(path, () => writePrivateFile(layout.lockOwner, JSON.stringify({ pid: process.pid })));
    makeDirectory(layout.secrets);
    createSigningKeys(layout);
    const ownerToken = randomBytes(32).toString('base64url');
    return {
      path,
      databasePath: layout.database,
      secretsPath: layout.secrets,
      encryptionKey: loadEncryptionKey(layout),
      approvalKeyPath: layout.approvalKey,
      auditKeyPath: layout.auditKey,
      ownerToken,
      writeServerInfo({ address, startedAt }) {
        try {
          withSpareSpace(path, () => {
            // Write the token first, so that a client that finds the address also finds the matching token.
            writePrivateFile(layout.ownerToken, ownerToken);
            writePrivateFile(layout.serverInfo, JSON.stringify({ address, pid: process.pid, startedAt }));
          });
        } catch (error) {
          throw mapDirectoryError(error, path);
        }
      },
      close() {
        removeServerInfo(layout);
        rmSync(layout.lockOwner, { force: true });
        release();
      },
    };
  } catch (error) {
    release();
    throw mapDirectoryError(error, path);
  }
}

/** Creates and locks a data directory without reading its contents, which may be damaged. */
export function lockDataDirectory(path: string): { release(): void } {
  const layout = getDataLayout(path);
  try {
    initializeDataDirectory(path);
    const lock = acquireLock(layout.lock);
    if (lock === undefined) throw lockedError(path, layout);
    // A killed server may have left stale files, which clients trust while the directory is locked.
    removeServerInfo(layout);
    return lock;
  } catch (error) {
    throw mapDirectoryError(error, path);
  }
}

function removeServerInfo(layout: DataLayout): void {
  rmSync(layout.serverInfo, { force: true });
  rmSync(layout.ownerToken, { force: true });
}

function lockedError(path: string, layout: DataLayout): MendgateError {
  let owner = 'another process';
  let extra = {};
  try {
    const { pid } = LockOwner.parse(parseTrustedJson(readFileSync(layout.lockOwner, 'utf8')));
    owner = `process ${pid}`;
    extra = { pid };
  } catch {
    // The other process has not written its PID yet.
  }
  return new MendgateError(
    'Conflict',
    `${path} is locked by ${owner}`,
    'Stop that server first, or use another directory.',
    extra,
  );
}

/** Generates the keys only with their folder. Replacing a key that is missing would invalidate what it has signed. */
export function createSigningKeys({ signingKeys, approvalKey, auditKey }: DataLayout): void {
  if (existsSync(signingKeys)) return;
  const unfinished = `${signingKeys}${tempSuffix}`;
  makeDirectory(unfinished);
  for (const path of [approvalKey, auditKey]) writePrivateFile(join(unfinished, basename(path)), generateSigningKey());
  renameSync(unfinished, signingKeys);
  syncDirectory(dirname(signingKeys));
}

/** Generates the key only for a new directory. Replacing a lost key would silently make encrypted data unreadable. */
export function loadEncryptionKey(layout: DataLayout): Uint8Array {
  if (!existsSync(layout.encryptionKey)) {
    if (existsSync(layout.database)) throw encryptionKeyError(layout.encryptionKey, 'is missing');
    writePrivateFile(layout.encryptionKey, randomBytes(encryptionKeyBytes));
  }
  const key = readFileSync(layout.encryptionKey);
  if (key.length !== encryptionKeyBytes)
    throw encryptionKeyError(layout.encryptionKey, `has ${key.length} bytes, not ${encryptionKeyBytes}`);
  return new Uint8Array(key);
}

const encryptionKeyError = (path: string, problem: string): MendgateError =>
  new MendgateError('Unavailable', `${path} ${problem}: stored data cannot be decrypted`, 'Restore it from a backup.');
