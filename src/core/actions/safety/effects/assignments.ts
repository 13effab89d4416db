// Finds the settings in a line, an argument or a value, without knowing its format.

import type { Entry } from '../../../evidence/settings/syntax.ts';

/** Lowercases a name and separates its words with spaces: `maxPoolSize` becomes `max pool size`. */
export const splitName = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replace(/[^a-z\d]+/gi, ' ')
    .trim()
    .toLowerCase();

const switchWord = '(?:true|false|yes|no|on|off|enabled?|disabled?|none)';
const wholeSwitch = new RegExp(`^${switchWord}$`, 'i');

/** Whether a value only turns something on or off. */
export const isSwitch = (value: string): boolean => wholeSwitch.test(value);

/** Whether a line of a file is a comment. */
export const isComment = (line: string): boolean => /^\s*(?:#|;|\/\/\s)/.test(line);

/** Each has a name and a value. A value is only looked at, because it can have further settings, as a URL's query does. */
const forms = [
  // `name=value` and `name: value`. The colon of a URL or a port separates nothing.
  /(?<![\w./-])-{0,2}([a-z_][\w.-]{0,100})(?:["']?[ \t]{0,9}=|["']:|:[ \t])[ \t"'[]{0,40}(?=([^\s"';&=\]]{0,500}))/gi,
  // `--flag` and `--flag value`.
  /(?<!\S)--?([a-z][\w.-]{0,100})(?!\S)(?=(?: ["']?([^\s"';-][^\s"';]{0,500}))?)/gi,
  // A line with two words, as in `server orders;`.
  /^[ \t]{0,80}([a-z_][\w.-]{0,100})[ \t]{1,80}["']?([^\s"';={]{1,500})["']?;?[ \t]{0,9}$/gim,
  // A switch among other words, as in `ssl verify none`.
  new RegExp(String.raw`(?<!\S)([a-z_][\w.-]{0,100}) (?=(${switchWord})(?![\w.-]))`, 'gi'),
];

/** Lists the names and values in a text. A flag without a value is `true`. */
export const listAssignments = (text: string): Entry[] =>
  forms.flatMap((form) => [...text.matchAll(form)].map(([, name = '', value = 'true']) => ({ name, value })));

/** Matches a variable as Kubernetes, shells and most configuration files expand it. One of its groups has the name. */
export const expansion = /\$(?:\((\w+)\)|\{(?:env:)?(\w+)\}|(\w+))/g;

/** Lists the variables that a text uses, in any form of expansion. */
export const listExpanded = (text: string): string[] =>
  [...text.matchAll(/\$[({]?[!#]?(?:env:)?(\w+)/g)].map(([, name = '']) => name);
