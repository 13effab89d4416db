// Tells the names and values that describe a failure from those that are only data.

import { isCommonErrorWord } from '../../../../text/text.ts';
import { classifyName, toSnakeCase } from '../secrets/names.ts';
import { isSentenceWord } from '../secrets/words.ts';
import { removeNames } from './names.ts';

const toSet = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/));

const messageLabels =
  toSet(`msg message messages err errs error errors errmsg exception cause reason detail details desc
  description title summary hint event problem failure panic warning text log status state result`);

const descriptiveLabels = toSet(`level lvl severity logger caller source src component module class func function method
  handler controller thread line column col position offset stack code errno sqlstate syscall signal kind type op
  operation action verb phase step stage time ts timestamp date at since until deadline timeout duration elapsed latency
  host hostname server addr address ip port peer remote upstream downstream endpoint target dest destination backend
  broker node leader replica member instance cluster region zone domain url uri path route file filename dir directory
  device mount volume disk service svc app application container pod namespace ns deployment workload image tag version
  revision release commit digest sha checksum build chart package library plugin driver provider engine protocol scheme
  database db dbname schema table index collection keyspace constraint relation field property attribute param parameter
  setting option flag variable var migration query topic partition queue exchange channel stream subscription consumer
  group shard bucket object resource job task worker pool lock tenant project org env environment profile realm vhost
  user username login role account principal client issuer iss audience aud scope subject cn permission policy rule
  mode sslmode format encoding charset locale timezone tz currency algorithm alg strategy feature model template name id
  uid uuid request trace span transaction order expected actual got received want limit max min size count label selector taint
  team owner repo repository branch alertname interface unit certificate cert mechanism backoff command cmd program
  kid storage store cache gateway proxy vendor sku product category plan tier variant language lang country platform arch
  os runtime dialect codec compression transport listener sink exporter processor pipeline workflow step check probe
  metric entity record document sequence view procedure trigger extension dependency site network dns cipher outcome
  named helper segment alias claim grant authority backup snapshot symbol enum struct bean
  current previous next available allowed supported`);

const getLastWord = (label: string): string =>
  toSnakeCase(label.slice(-80)).split('_').at(-1)?.replace(/\d+$/, '') ?? '';

/** Whether the value of a field is a sentence about what happened. */
export const isMessageLabel = (label: string): boolean => messageLabels.has(getLastWord(label));

/** Whether a field, an option or a word announces a credential. */
export const isCredentialLabel = (label: string): boolean =>
  classifyName(label) !== 'other' && !/^(?:login|(?:routing|cache|primary|partition)[_.-]?key)$/i.test(label);

/** Whether a field, an option or a word announces what failed, where or how. */
export function isDescriptiveLabel(label: string): boolean {
  const word = getLastWord(label);
  const isKnown = [word, word.replace(/e?s$/, ''), word.replace(/s$/, '')].some((form) => descriptiveLabels.has(form));
  return isKnown && !isCredentialLabel(label);
}

/** Nouns that say nothing about their value, or that name what grants access to whoever knows it. */
const emptyNouns = /^(?:str|string|text|literal|nonce|invit\w+|ticket|link|coupon|voucher)$/i;

/**
 * Whether a word in a sentence is a common noun, and so says what the value after it is. Every trade has its own nouns,
 * so this excludes the words that are none: those of grammar, verbs and proper names.
 */
export const isNoun = (word: string): boolean =>
  /^(?:[a-z]{2,}|[A-Z]{2,5})$/.test(word) &&
  !emptyNouns.test(word) &&
  !isCredentialLabel(word) &&
  (!isSentenceWord(word) || /(?:ion|ity)s?$/.test(word));

/** Whether a value reads like a sentence, or like the name of an error such as `invalid_grant`. */
export const isMessage = (value: string): boolean =>
  value.includes(' ')
    ? value.split(' ').some((word) => isSentenceWord(word) && !isCredentialLabel(word))
    : isSentenceWord(value) ||
      toSnakeCase(value)
        .split('_')
        .some((word) => isCommonErrorWord(word) && !/\d/.test(word));

const credentialTopic =
  /passw|pass_?(?:phrase|code)|\b(?:pwd?|pass|pin|t?otp|psk|seed(?=:| phrase)|mnemonic|hmac|creds?|log ?(?:in|on)|sign(?:[ -]?in)?|ldap(?:_?bind)?|community|sasl|unseal|unlock|salt(?!-)|401|connect (?:using|with))\b|_(?:pass|pwd?|key)\b|secret(?!:)|credential|(?<!(?:unexpected|unrecognized) )token(?!iz)|\bauth(?:\b|_|enticat)|\bkey\b.{0,60}\b(?:bytes|bits|length)\b|unauthori[sz]ed|(?:api|access|licen[cs]e|master|signing|encryption|private|shared|account|recovery)[ _-]?key|(?:verification|recovery|backup|access|mfa|2fa) code|identified by|\baes\b|decrypt|keystore|signature|cookie|kennwort|wachtwoord|contraseña|senha|mot de passe|пароль|パスワード|密码|密钥|비밀번호/i;

/** Whether a text is about a credential, so that any value in it can be one. A word inside a name counts only at its end. */
export const isAboutCredential = (text: string): boolean =>
  credentialTopic.test(removeNames(text).replace(/(?<=[a-z])(?=[A-Z][a-z]+\b)/g, ' '));

const settingsTopic =
  /config|setting|properties|connect|\b(?:env|dsn|opt(?:ion)?s|flags|headers|args|argv|params|host|addr|user(?:name)?)\b/i;

/** Whether a text shows how a program is set up or connects. A credential is kept beside the address that it is for. */
export const isAboutSettings = (text: string): boolean => settingsTopic.test(text);

const selfEvidentForms = [
  // A switch, a missing value, or what is left of a masked one
  /^(?:|true|false|yes|no|on|off|null|nil|none|undefined|nan|<\w+>|\$\{[\w.-]+\}|…|\*+|secret:\w{8})$/i,
  // A small number, a quantity, a version, an address or a time
  /^[-+v]?(?:\d{1,5}|\d{1,9}(?:[.:,]\d{1,9}|[/T-]\d{1,4})+Z?|(?:[\d.]+ ?(?:[nµumkKMGT]?i?[sBb]?|[hd%])(?<!\d)){1,3})$/,
  // A path, a URL, an ARN, a host or a file
  /^(?:[.~]{0,2}\/|[a-z][\w+:]*(?::|\[:\])\/\/|arn:)\S*$|^[\w.-]+:\d{2,5}$|^[\w/-]+(?:\.[\w-]+)*\.[a-z]{2,8}$/,
  // An option, a variable, an error code or a class
  /^--[a-z][\w-]*$|^-[A-Za-z]$|^\$?[A-Z][A-Z\d]*(?:_[A-Z\d]+)+$|^E[A-Z]{3,14}$|^[A-Z]{1,8}-?\d{3,8}$|(?:Error|Exception)$/,
  /^(?:\w+\.)+(?:[A-Z]+[a-z]+){2,}$/,
];

/** Whether the form of a value says what it is, which the form of a word does not. */
export const isSelfEvident = (value: string): boolean =>
  value.length <= 300 && selfEvidentForms.some((form) => form.test(value));
