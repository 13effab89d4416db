import type { Instant } from '../../contracts/common/time.ts';
import type { Item, Key } from '../platform/ports/storage.ts';

/** A record on its way between two formats. Its index keys are derived once it has the current one. */
export interface Draft<Body = object> extends Key {
  type: Item['type'];
  body: Body;
}

/** What a conversion can use besides its record. */
export interface ConversionContext {
  /** Reads the body of another record as it was before this migration. A record that a migration adds is not found. */
  read<Body>(key: Key): Promise<Body | undefined>;
  /** Tells the operator about a setting whose meaning cannot be kept. */
  warn(message: string): void;
  now: Instant;
}

/**
 * Returns the records that replace one record. It is deleted unless one of them has its key.
 *
 * No schema of an earlier format is kept, so a conversion declares the fields that it uses as its `Body`.
 */
export type Conversion<Body = never> = (record: Draft<Body>, context: ConversionContext) => Draft[] | Promise<Draft[]>;

/** Converts the records of one format to the next, by item type. Records of other types stay as they are. */
export type Migration = Readonly<Record<Item['type'], Conversion>>;

/** Defines a conversion that changes only the body of its record. */
export const convertBody =
  <Body>(convert: (body: Body, context: ConversionContext) => object): Conversion<Body> =>
  (record, context) => [{ ...record, body: convert(record.body, context) }];
