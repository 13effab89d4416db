import type { PendingPlace } from '../../../contracts/api/settings.ts';
import type { SiteConfig } from '../../../contracts/api/system.ts';
import type { Installation } from '../../../contracts/api/users.ts';
import type { SettingName, SettingValue } from '../../../contracts/config/settings.ts';
import type { SettingRef } from '../../../contracts/remediation/policy.ts';
import type { EmailMessage } from './notifications.ts';
import type { SingleSignOn } from './sign-on.ts';
import type { Key } from './storage.ts';

/** Read access to tenant settings. */
export interface Settings {
  /** Returns the tenant's latest version of a setting, or the default. The two are never merged. */
  read<N extends SettingName>(tenant: string, name: N): Promise<{ value: SettingValue<N>; stamp: SettingRef }>;
  /** Returns the deployment's document, which applies to a tenant that has no version of its own. */
  getDefault<N extends SettingName>(name: N): SettingValue<N>;
}

/** Read access to secrets. */
export interface Secrets {
  /** Returns the valid values, newest first: two after a rotation, and none if the secret does not exist. */
  read(name: string): Promise<string[]>;
}

/** Write access to secrets. Only administrative handlers receive this port. */
export interface SecretWriter {
  /** Stores a new value. The previous value stays readable, and older ones are discarded. */
  put(name: string, value: string): Promise<void>;
  /** Deletes all values permanently. An unknown name is ignored. */
  remove(name: string): Promise<void>;
}

/** Hashes secrets with a key that is not in the store, so that a copy of the store cannot confirm a guess. */
export interface SecretHasher {
  /**
   * Returns `KEY.HASH`, where `KEY` identifies the key.
   *
   * @param context - What the secret belongs to, so that equal secrets have different hashes.
   */
  hash(secret: string, context: string): Promise<string>;
}

/** Provides the server's public URL and sign-in method. */
export interface Site {
  /** Absent unless a local server has an OIDC provider. */
  sso?: SingleSignOn;
  /** Returns at once, so that response times do not reveal who is a user. Absent unless a local server sends email. */
  sendSignInEmail?(message: EmailMessage): void;
  getConfig(): SiteConfig;
  /** Whether the deployment sends email. */
  hasEmail?: boolean;
  /** Whether the deployment gets the CloudWatch alarms of its own account and Region. */
  receivesAlarms?: boolean;
  /** Absent on AWS. */
  installation?: Installation;
  /** Returns why nothing can be stored at the moment, if so. Absent unless the server has a disk. */
  getDiskProblem?(): string | undefined;
  /** Returns the free space of the data directory. Absent unless the server has a disk. */
  getFreeBytes?(): number;
  /** Returns where an item is kept if it is in effect but not in the database yet. Absent unless the server has a disk. */
  findPendingWrite?(key: Key): PendingPlace | undefined;
}

/** The public half of a signing key: ECDSA with P-256 and SHA-256. */
export interface VerificationKey {
  /**
   * Returns the public key in PEM (SPKI).
   *
   * @throws MendgateError `Unavailable` if the key cannot be read now.
   */
  getPublicKey(): Promise<string>;
}

/** Signs with the private half of such a key, which it never reveals. */
export interface Signer extends VerificationKey {
  /**
   * Returns the signature of a text's UTF-8 bytes, in DER and then base64.
   *
   * @throws MendgateError `Unavailable` if the key cannot be used now.
   */
  sign(text: string): Promise<string>;
}

/** Authenticated encryption at rest. Decryption requires the same `context` as encryption. */
export interface Encryptor {
  encrypt(plaintext: string, context: string): Promise<string>;
  decrypt(ciphertext: string, context: string): Promise<string>;
}
