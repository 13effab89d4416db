import type { StatusIndicatorProps } from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { SetupStep } from '../../src/contracts/api/setup.ts';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { CurrentUser } from '../../src/contracts/api/users.ts';
import type { HttpResult } from '../../src/shared/api/client.ts';
import type { KnownSite } from '../../src/views/setup/steps.ts';
import type { Field, FormValues } from '../components/form-dialog.tsx';
import type { Dialogs, Test } from '../components/resource-table.tsx';
import type { NewSecret } from '../components/secret-alert.tsx';

/** A kind of system that Mendgate connects to. It is one section of the Integrations page. */
export interface Integration {
  title: string;
  /** Names one item in buttons, such as "Add channel". */
  noun: string;
  description: ReactNode;
  /** By default, every user sees the section. The server checks each request independently. */
  isVisible?(me: CurrentUser): boolean;
  /** Keeps the section open while it is empty. The others then take one line. */
  isEssential?: true;
  /** Tests an item after it is saved. A test that notifies anyone or costs money must not set this. */
  testsOnSave?: true;
  load(context: Context): Promise<Listing>;
}

export interface Context {
  me: CurrentUser;
  site: SiteConfig & KnownSite;
  showSecret(secret: NewSecret): void;
}

interface Listing {
  items: Item[];
  /** How an owner adds an item: in a form, or with steps on the host or in the deployment. */
  add?: Form | SetupStep[];
  /** Further buttons in the heading. */
  actions?: Dialogs;
  test?: Test | false;
}

export type Status = [type: StatusIndicatorProps.Type, text: ReactNode];

export interface Item {
  name: string;
  /** Short facts. Empty ones are left out. */
  details: (string | false | undefined)[];
  /** Shown unless the backlog reports a problem. The default is "Configured". */
  status?: Status;
  /** Its names in the backlog. The default is the noun followed by the name. */
  targets?: string[];
  /** Folds away an item that every server has, whether or not it is used. */
  isBuiltIn?: boolean;
  /** Reads the item's latest version, and returns the form for it. */
  edit?(): Promise<HttpResult<Form>>;
  /** `ifMatch` is the ETag that `edit` has read. */
  remove?: { warning: string; submit(ifMatch: string | undefined): Promise<unknown> };
  actions?: Dialogs;
}

export type ItemValues = FormValues & { name: string; type: string };

/** Adds or edits an item. The page asks for the name and type of a new item, which cannot be changed later. */
export interface Form {
  types: readonly string[];
  describeType?(type: string): string | undefined;
  /** The type and the initial values of the item to edit. */
  saved?: Readonly<Record<string, unknown>> | undefined;
  listFields(values: ItemValues): Field[];
  /** If it sends another request after the item is stored, it passes the item's new ETag to `onStored` first. */
  save(values: ItemValues, precondition: Precondition, onStored: (etag: string | undefined) => void): Promise<unknown>;
}

/** The part of a request that keeps it from replacing an item that the user has not seen. */
export type Precondition = { ifMatch: string | undefined } | { mustBeNew: true };

/** Returns the form for an item that is being read. */
export const loadForm = async <T>(
  read: Promise<HttpResult<T>>,
  build: (item: T) => Form,
): Promise<HttpResult<Form>> => {
  const { body, etag } = await read;
  return { body: build(body), etag };
};
