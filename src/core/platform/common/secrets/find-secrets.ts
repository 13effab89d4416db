import { rules as secretlintRules } from '@secretlint/secretlint-rule-preset-recommend';
import { mergeSpans, type Span } from '../../../../text/spans.ts';
import { compileTrustedPattern } from '../../../../text/text.ts';
import { findAssignedSecrets } from './assignments.ts';
import { identifierName, isGenerated, isPasswordLike, isPlain, isReference, isSecretVariable } from './names.ts';
import { blankPublicForms, findTraceArguments } from './standard-forms.ts';
import { isSentenceWord } from './words.ts';

/** Precedes a workload or container that is named after a program, as in `kubectl patch sts mongodb -p`. */
const objectNamePrefix = String.raw`(?:\b(?:patch|logs) (?:-n \S{1,63} )?(?:[a-z]{1,12}[ /])?|--name[ =])[\w-]{0,63}`;

/** Matches a command's option and captures its argument. The command may be a shell line or a JSON or YAML list. */
const commandOption = (command: string, option: string): RegExp =>
  compileTrustedPattern(
    String.raw`\b(?:${command})(?=[\s"'])(?<!${objectNamePrefix})(?:\\\n|\n {0,40}- |[^\n|;]){0,300}?[\s"'](?:${option})(?:"([^"\n]{1,400})"|'([^'\n]{1,400})'|([^\s"'-][^\s"']{0,400}))`,
    'dg',
  );
const gap = String.raw`(?:["'], ?|\n {0,40}- |[ =])`;

/** Each pattern captures a credential. Input is untrusted, so no pattern may backtrack without a bound. */
const patterns: readonly RegExp[] = [
  /(-----BEGIN [A-Z\d ]{0,40}(?:PRIVATE KEY(?: BLOCK)?|OpenVPN Static key V1)-----[\s\S]*?(?:-----END [\w ]{0,60}-----|$))/dg,
  // scheme://user:password@host. The password may contain "/" and "@", but host:port/path@ is not one.
  /:\/\/[^\s:/"'[]{0,200}:(?!\d{1,5}[/?,;"'])((?:(?!:\/\/)[^\s"@]){1,400}(?:@[^\s"@/,]{0,100}|@\w{0,40}\/[^\s"@,?:]{0,100}){0,3})@(?!sha256:)/dg,
  /%3A%2F%2F[\w.-]{0,64}%3A((?:(?!%2F)[\w%.~-]){1,200}?)%40/dgi,
  // A token in place of the user, as in a Sentry DSN
  /https?:\/\/([\w.%-]{12,400})(?::|:x-oauth-basic)?@/dg,
  // Go and Oracle database addresses
  /@(?<=(?<![\w.:-])[\w.-]{1,64}:([^\s"']{1,100})@)(?:tcp6?|unix|udp)?\(/dg,
  /(?:jdbc:oracle:\w{1,8}:|sqlplus (?:-\w )?)\w{1,64}\/([^\s@]{1,200})/dg,
  // The arguments with which JDBC, PDO and DBI connect: a data source, a user and a password
  /\(["'](?:jdbc:|dbi:|[a-z]{3,10}:\w{1,20}=)[^"'\n]{1,300}["'], ?["'][^"'\n]{0,100}["'], ?(?:"([^"\n]{1,200})"|'([^'\n]{1,200})')/dgi,
  // .pgpass and PgBouncer's userlist.txt
  /^[\w.*-]{1,200}:(?:\d{4,5}|\*):[a-z_*][\w-]{0,63}:[\w*-]{1,64}:(\S+)$|^"[\w-]{1,64}" "([^"\n]+)"$/dgm,
  // Users in a JAAS file
  /\buser_(?<=(?:LoginModule|Server \{)[^;]{1,1000})[\w-]{1,64} ?= ?"([^"\n]{1,400})"/dg,
  /\bhooks\.slack\.com\/services\/([^\s"'<>)]+)/dg,
  // The ID in the ARN of an SNS subscription. Whoever knows it can build the unsubscribe URL, which needs no sign-in.
  /(?::|%3A)sns(?:(?::|%3A)[\w.-]{1,256}){3}(?::|%3A)([\da-f]{8}-[\da-f-]{27})/dgi,
  // Password hashes
  /(\$(?:2[abxy]|apr1|argon2\w{1,2}|pbkdf2[\w-]{0,10}|[156y])\$[\w$./+=,-]{12,}|\{S?SHA\d{0,3}\}[\w+/=]{16,}|SCRAM-SHA-256\$[\w$:+/=]+)/dg,
  /\b(?<!revision )identified (?:with \w{1,40} )?(?:by|as) (?:'([^'\n]{1,400})'|"([^"\n]{1,400})"|([^\s;]{1,100});)/dgi,
  /\blogin \S{1,100}\s{1,20}password (\S+)|\b(?:set)?user \S{1,64} on [^\n>]{0,100}>(\S+)|\bauth-pass \S{1,64} (\S+)|\bstats auth [^\s:]{1,64}:(\S+)/dgi,
  /\bbearer {1,3}(?![a-z]{1,14}\b(?![\w.-]\w))([\w.~+/=-]{8,})|\bcookie["']?: ?["']?([\w.-]{1,64}=[^\n"']+)/dgi,
  /(?<![\w-])(eyJ[\w-]{5,}\.[\w-]{5,}\.[\w.-]*)/dg,
  // secretlint requires exact lengths. These prefixes also identify truncated tokens.
  /(?<![\w-])((?:AKIA|ASIA)[\dA-Z]{16}\b|(?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|[rs]k_(?:live|test)_|whsec_|AIza|AGE-SECRET-KEY-|NRAK-|do[opr]_v1_)[\w+/-]{8,}|sk-[\w-]{20,})/dg,
  commandOption(String.raw`mysql\w{0,8}|mariadb[\w-]{0,8}|7z`, '-p'),
  commandOption(String.raw`sshpass|login|mongo\w{0,8}|cqlsh|rabbitmqadmin|cypher-shell`, `-p${gap}`),
  commandOption('(?:redis|valkey|keydb)-(?:cli|benchmark)', `(?:-a|AUTH)${gap}`),
  commandOption(String.raw`snmp\w{3,8}`, `-[cAX]${gap}`),
  commandOption('ConvertTo-SecureString', ''),
  commandOption('sqlcmd|bcp|mosquitto_[ps]ub|ipmitool|(?:un)?zip', `-P${gap}`),
  commandOption(String.raw`ldap\w{3,8}`, `-w${gap}`),
  commandOption(
    'curl|etcdctl|https?|smbclient',
    String.raw`(?:-[a-zA-Z]{0,4}[uU]|-a|--(?:proxy-)?user)${gap}?["']?[\w.@-]{0,100}[:%]`,
  ),
  commandOption(
    'rabbitmqctl|htpasswd|mc',
    String.raw`(?:add_user|change_password|-\w{0,3}b\w{0,3} \S+|alias set \S+ \S+) \S+ `,
  ),
  /\becho (?:-n )?["']?([^\s"']{1,200})["']? ?\|[^\n|]{0,200}(?:passw|sudo -S)/dg,
];

type SecretPattern = readonly [pattern: RegExp, isSecret: (value: string, match: string) => boolean];

/** The database users that Vault creates have random names. Diagnosis needs them to recognize an expired lease. */
export const vaultUsername = /^v[-_][a-z\d_-]{3,60}[-_][A-Za-z\d]{6,24}(?:[-_]\d{1,10})?$/;
const isToken = (value: string): boolean => isGenerated(value) && !vaultUsername.test(value);

/** Patterns whose capture is a credential only if it passes a test. */
const candidates: readonly SecretPattern[] = [
  // A list item whose value precedes its name
  [
    /- value: (\S{1,400})\n {1,40}name: \S{1,80}/dg,
    (value, match) => isSecretVariable(match.slice(match.lastIndexOf(' ') + 1), value),
  ],
  [/(?<![\w+/-])([\w+/-]{20,}={0,2})/dg, (value) => !value.startsWith('/') && isToken(value)],
  [/(?<![\w+-])([\w+-]{20,})/dg, isToken],
  // The path of a webhook URL authorizes its caller, except for admission webhooks.
  [
    /https?:\/\/(?=[^\s"']{0,200}?(?:hook|ping\.|\/ping\/|\/bot\d|\/integration|\/heartbeat))[^\s/]{1,200}\/([^\s"'<>)?]+)/dg,
    (path) => /\w{12}/.test(path) && !isPlain(path) && !/^(?:mutate|validate)[a-z\d/-]*$/.test(path),
  ],
  // The commands with which clients of Redis and of mail servers sign in
  [
    /\bAUTH(?: PLAIN| LOGIN)?["',]{0,2} ["']?(?!<|PLAIN|LOGIN|CRAM-|X?OAUTH|NTLM|GSSAPI)([^\s"',;)\]]{4,200}(?: [^\s"',;)\]]{1,200}(?=$|["']| failed| rejected))?)/dgm,
    (value) => !isReference(value) && !isSentenceWord(value.split(' ')[0] ?? ''),
  ],
  // An ID that a sentence calls a credential, as in "Invalid API key provided: …"
  [
    /\b(?:(?:api|access|licen[cs]e|subscription|secret)[ _-]?key|token|client secret)(?: (?!id\b|for\b|of\b|request\b)[a-z]{1,12}){0,3}[:=]? ["'(]?([\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12,44})\b/dgi,
    () => true,
  ],
  [/:\/\/([^\s"'/:@]{8,400})@(?!sha256:)/dg, isPasswordLike],
  [/[?&]code=([\w%.=/+-]{12,})/dg, (value) => !isPlain(value)],
  [
    /\b[A-Z][A-Z\d_]{2,80}(?:=|: )["']?([\w+/-]{12,}={0,2})(?![^\s"'])/dg,
    (value, match) => !isPlain(value) && isSecretVariable(match.split(/[=:]/, 1)[0] ?? '', value),
  ],
];

const isUnexplained = (value: string, match: string): boolean =>
  !identifierName.test(match.replace(value, '').replace(/\W{1,8}$/, ''));

/** Applied only to configuration. In logs, these forms are usually request IDs. */
const configurationCandidates: readonly SecretPattern[] = [
  [/(?<![\w.-])(?:[\w.-]{1,60}[ "':=]{1,5})?([\da-f]{32,})(?![\w.-])/dgi, isUnexplained],
  // Vendor headers
  [/\bx-[\w-]{1,60}=([^\s"',]{8,200})/dgi, (value, match) => isPasswordLike(value) && isUnexplained(value, match)],
  // user:password, but not an option such as -XX:+UseG1GC
  [
    /(?<![^\s"',=])(?!-)[\w.@-]{1,64}:([^\s"',:]{8,100})(?![^\s"',:])/dg,
    (value, match) => isPasswordLike(value) && isUnexplained(value, match),
  ],
];

/**
 * Rules that read files, let comments turn off scanning, or report more or less than the credential. `patterns` covers
 * their formats and keeps the host names that diagnosis needs.
 */
const unusedRules = /-(?:gcp|filter-comments|aws|basicauth|database-connection-string|privatekey)$/;
const vendorRules = secretlintRules.filter(({ meta }) => !unusedRules.test(meta.id));

/** Runs secretlint's rules directly, because its engine is asynchronous. */
function findVendorTokens(content: string): Span[] {
  const spans: Span[] = [];
  if (!/(?<![A-Za-z\d])[A-Za-z\d]{16}/.test(content)) return spans;
  const context = { createTranslator: () => () => '', report: ({ range }: { range: Span }) => spans.push(range) };
  for (const rule of vendorRules) rule.create(context, {}).file?.({ content });
  return spans;
}

/** Placeholders, including those of older snapshots, and public certificates. */
const ignoredText =
  /secret:(?:[\da-f]{8}|redacted)(?![A-Za-z\d])|<secret-\d+>|(?<=-----BEGIN CERTIFICATE-----)[\w\s+/=]+(?=-----END)/g;

/** Overwrites the text that is never searched with U+E000, keeping all offsets. */
export const blankIgnoredText = (text: string): string =>
  text.replace(ignoredText, (match) => '\ue000'.repeat(match.length));

/** Finds the credentials in a text. The spans are sorted, do not overlap, and exclude existing placeholders. */
export function findSecrets(original: string, isConfiguration = false): Span[] {
  const text = blankIgnoredText(original);
  const spans = [...findAssignedSecrets(text), ...findVendorTokens(text), ...findTraceArguments(text)];
  const collect = (pattern: RegExp, isSecret: (value: string, match: string) => boolean): Span[] => {
    const matches: Span[] = [];
    pattern.lastIndex = 0;
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      const span = match.indices?.findLast(Boolean);
      if (span && isSecret(text.slice(...span), match[0])) matches.push(span);
    }
    return matches;
  };
  const known = patterns.flatMap((pattern) => collect(pattern, (value) => !isReference(value)));
  const guessed = [...candidates, ...(isConfiguration ? configurationCandidates : [])].flatMap((item) =>
    collect(...item),
  );
  // A part of an identifier may look random. A known credential is masked even there.
  const rest = guessed.length > 0 ? blankPublicForms(text) : text;
  const certain = [...spans, ...known].filter((span) => !isBlank(text, span));
  return mergeSpans([...certain, ...guessed.filter((span) => !isBlank(rest, span))]);
}

const isBlank = (text: string, span: Span): boolean => /^\ue000*$/.test(text.slice(...span));
