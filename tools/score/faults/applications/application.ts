import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { Delivery } from '../case.ts';
import type { Manifest } from '../manifests.ts';
import type { Hazards } from './hazards.ts';

/** Sends a request to the user-facing Service and returns the body. With a body, it is a POST. Throws unless 200. */
export type Send = (path: string, body?: object) => Promise<string>;

/** End-to-end checks by name. Each throws if the business result is wrong. */
export type Checks = Record<string, (send: Send) => Promise<void>>;

/** An interpreted program or a start script, of which new versions can be released. */
export interface Program {
  /** The image in the manifests, without the registry. */
  image: string;
  /** The source file, relative to this folder. */
  file: string;
  /** Edits of the source with which the program starts, but fails requests. */
  bugs: readonly Edit[];
}

/** Replaces the first occurrence of a text with one of some others. */
export type Edit = readonly [text: string, ...replacements: string[]];

/** An application that faults are injected into. */
export interface Application {
  name: string;
  /** In the order of installation. */
  manifests: readonly Manifest[];
  /** The user-facing Service, which is in the namespace of the first manifest and listens on port 80. */
  service: string;
  programs: readonly Program[];
  /** How it is released, unless a case says otherwise. */
  delivery: Delivery;
  /** Edits that are known to break it, by `Kind/name`. `crash` keeps new pods from starting, and `fail` fails requests. */
  badSettings: Record<'crash' | 'fail', Record<string, readonly Edit[]>>;
  hazards: Hazards;
  /** The StatefulSet and Service of a database that can be an evidence source. */
  database?: { type: 'postgres' | 'mysql'; name: string };
  /** The workload that calls the partner outside the cluster. */
  partnerClient?: string;
  /** A pattern for what it logs, other than a timeout, when one of its parts does not answer. */
  stallEvidence?: string;
  /** Returns the checks for one installation. They may remember data that must not be lost. */
  createChecks(): Checks;
}

/** Reads a file in this folder. */
export const readSource = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8');

/** Reads the manifests of an application. */
export const readManifests = (name: string): Manifest[] =>
  parseAllDocuments(readSource(`${name}/manifests.yaml`)).map((document) => document.toJS());
