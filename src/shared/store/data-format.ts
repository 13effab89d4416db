import { MendgateError } from '../../contracts/common/errors.ts';

/**
 * The format in which this release stores a data directory, a backup or a table. Increment it whenever stored data must
 * be converted, and add the migration to `src/core/migrations/`.
 */
export const dataFormat = 7;

/** The formats of earlier releases, oldest first. Each has a migration to the next. */
export const earlierFormats = [4, 6] as const;
export type EarlierFormat = (typeof earlierFormats)[number];

/** The key of the item that holds the format of a DynamoDB table. */
export const dataFormatKey = { pk: '*#FORMAT', sk: 'FORMAT' };

/**
 * Checks that this release can read or migrate data of the given format.
 *
 * @param location - The data directory, backup or table, for the error message.
 * @param alternative - A clause that says how to continue without the data.
 * @throws MendgateError `Unavailable` if it cannot.
 */
export function assertSupportedFormat(format: number, location: string, alternative: string): void {
  if (format === dataFormat || earlierFormats.some((earlier) => earlier === format)) return;
  if (format > dataFormat)
    throw new MendgateError(
      'Unavailable',
      `${location} was written by a newer version of Mendgate (data format ${format}), and this version has format ${dataFormat}`,
      'Nothing was changed. Use the version that wrote it, or restore a backup from before that upgrade.',
    );
  throw new MendgateError(
    'Unavailable',
    `${location} was written by an earlier development version of Mendgate (data format ${format}), and this version migrates only formats ${earlierFormats.join(' and ')}`,
    `Nothing was changed. Use the version that wrote it, or ${alternative}.`,
  );
}
