import * as z from 'zod';

const Words = z.string().max(4000);
const Pattern = z
  .string()
  .min(1)
  .max(1000)
  .refine((text) => !/(\*[^\s|*]*){3}/.test(text), 'a word may contain at most two asterisks');
const Patterns = z.array(Pattern).max(100);

/**
 * How the command guard classifies one program. Lists of names and options are separated by spaces. The pattern syntax is
 * described in docs/reference/runbooks.md. A command that matches no pattern needs review.
 */
const OwnProgramRule = z.strictObject({
  /** The names of the program, separated by spaces. */
  names: Words.min(1),
  /** Options that take a value. With `?` at the end, the value is optional and must be attached, as in `-pVALUE`. */
  valueOptions: Words.optional(),
  /** Options without a value that may come before a subcommand, or before an option that `allow` requires. */
  flags: Words.optional(),
  /** `-abc` is one option, not three. */
  singleDashOptions: z.boolean().optional(),
  /** Operands are compared in lower case. */
  ignoreCase: z.boolean().optional(),
  /** Read-only forms. The other three lists take precedence. */
  allow: Patterns.optional(),
  /** Forms that need review. */
  review: Patterns.optional(),
  /** Forms that print credentials. They need review. */
  credentials: Patterns.optional(),
  /** Forms that never run. */
  refuse: Patterns.optional(),
  server: z
    .strictObject({
      /** Options whose value is the address of a server. Using one needs review, unless the server is trusted. */
      options: Words,
    })
    .optional(),
});

/** The rule for a program, with the fields that only built-in rules have. */
export interface ProgramRule extends z.infer<typeof OwnProgramRule> {
  /** The program never prints the content of a file that its arguments name. */
  metadataOnly?: boolean;
  /** Options that name a key or certificate file, which the program uses but never prints. */
  keyOptions?: string;
  /** Forms that fail without an effect. They are accepted only as the result of an unset variable. */
  incomplete?: string[];
  /**
   * Forms that run another command, which starts after the matched operands and is checked too. If the pattern ends with
   * `--`, the program reads its own options up to that word, and the command follows it.
   */
  wraps?: string[];
  server?: ServerRule | undefined;
  /** The language of the code that the program runs, and where the code is given. */
  code?: {
    language: 'shell' | 'postgres' | 'mysql' | 'sql' | 'sed' | 'awk' | 'mongodb';
    options?: string;
    /** The index of the operand that holds the code if no option does. */
    operand?: number;
    /** The code continues to the last operand. */
    rest?: boolean;
  };
}

interface ServerRule {
  options: string;
  /** An operand, or the value of `-d` or `--dbname`, may be an address instead of a database name. */
  connectionStrings?: boolean;
  /** The client connects to this host by default, so a loopback address or a socket is not another server. */
  defaultsToLocal?: boolean;
  /** The client has no default server, and sends credentials only if one of these options is given. */
  credentialOptions?: string;
}

/** Additions to the built-in rules of the command guard. They cannot permit a command that is refused by default. */
export const GuardSettings = z.strictObject({
  /** Commands or SQL statements that are refused, as whole words in any case, such as `systemctl stop postgresql`. */
  denylist: z.array(z.string().trim().min(1).max(200)).max(500),
  /** Rules for your own programs, written with the [guard patterns](runbooks.md#guard-patterns). */
  programs: z.array(OwnProgramRule).max(200),
  /** SQL functions that are known to be read-only, with their schema if queries name it. */
  readOnlySqlFunctions: z.array(z.string().min(1).max(200)).max(500),
  /** Hosts that a client may be pointed at without review, such as `db` or `*.prod.example.com`. */
  trustedServers: z
    .array(
      z
        .string()
        .max(255)
        .regex(/^(\*\.)?[\w.-]+$/, 'must be a host name or IPv4 address, without a port'),
    )
    .max(500)
    .optional(),
});
export type GuardSettings = z.infer<typeof GuardSettings>;

/** Settings that add nothing to the built-in rules. */
export const emptyGuardSettings: GuardSettings = { denylist: [], programs: [], readOnlySqlFunctions: [] };

/** A command to classify. */
export const GuardRequest = z.object({
  command: z.string(),
  /** `bash`, `sh`, `postgres`, `mysql` or `sql`. If omitted, SQL is recognized by its first keyword. */
  shell: z.string().max(50).nullish(),
});
export type GuardRequest = z.infer<typeof GuardRequest>;

/** The guard's decision: `allow` for read-only commands, `refuse` for destructive ones and `review` for all others. */
export const GuardResult = z.strictObject({
  verdict: z.enum(['allow', 'review', 'refuse']),
  rule: z.string(),
  reason: z.string(),
});
export type GuardResult = z.infer<typeof GuardResult>;
