import * as z from 'zod';
import { ConnectionInfo } from '../connectors/request.ts';

/** The arguments of a program. They select no context, identity or endpoint, because Mendgate adds those. */
export const ProgramCommand = z.strictObject({
  program: z.enum(['kubectl', 'helm', 'aws']),
  args: z.array(z.string()).min(1),
});

/** One statement for the database of a connection. */
export const SqlCommand = z.strictObject({
  program: z.literal('sql'),
  connection: ConnectionInfo,
  statement: z.string(),
  /** If Mendgate runs the statement, it is rolled back when it changes more rows. */
  maxRows: z.int().min(0),
});

export type SqlCommand = z.infer<typeof SqlCommand>;

/** A command as data. It is never a line for a shell: Mendgate quotes it when it is shown. */
export const Command = z.discriminatedUnion('program', [ProgramCommand, SqlCommand]);
export type Command = z.infer<typeof Command>;

/** The action of a plan that consists of one command. */
export const commandActionId = 'command.run';
