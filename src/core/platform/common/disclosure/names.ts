// Finds the names whose form or position shows what they are. They are evidence, whatever words they consist of.

import type { Span } from '../../../../text/spans.ts';

/** The path of a file. The path of a request has other roots, and can contain a token. */
const filePath =
  /(?<![\w/.:\]-])(?:\/(?:app|bin|data|dev|etc|home|lib|mnt|opt|proc|root|run|s?bin|srv|sys|tmp|usr|var|workspace)|\.{1,2}|~)(?:\/[\w.@+-]+)+/g;
/** A module or a member in Rust, C++ or Ruby, a class or a member in Java, or a package with a scope. */
const qualifiedName =
  /(?<![\w.:@-])(?:[A-Za-z_]+\d?(?:::[A-Za-z_]+\d?)+|(?:[a-z_]+\d?\.){2,}[A-Z][A-Za-z_$.]*[a-z]\d?|@[a-z-]+(?:\/|%2[Ff])[a-z.-]+)(?![\w@])/g;
/** The name of an entry in a directory, or of the subject of a certificate. */
const distinguishedName = /\b(?:cn|uid|ou|dc|o)=[\w .@*-]{1,64}(?:, ?(?:cn|ou|dc|o|l|st|c)=[\w.-]{1,64})+/gi;
/** An option that switches something off, and so has no value. */
const negatedOption = /(?<![\w-])--(?:no|skip|disable|without)-[a-z-]+/g;
/** The program of a command that an error quotes. */
const program = /(?<=\b(?:command|cmd|exec|args)[:=]? ?["'`]?[[(]?["'`])[a-z][a-z_-]*\d?(?=[ "'`])/gi;
/** What a database has a name for. Such names are made of those of columns. */
const schemaObject = /(?<=\b(?:constraint|index|relation|table|sequence) ["'`])[A-Za-z_][\w.]*(?=["'`])/g;

const forms = [filePath, qualifiedName, distinguishedName, negatedOption, program, schemaObject];

/** Finds the names of files, code, directory entries, switches, programs and parts of a database. */
export const findNames = (text: string): Span[] =>
  forms.flatMap((form) => Array.from(text.matchAll(form), ({ 0: name, index }): Span => [index, index + name.length]));

/**
 * Removes the names from a text, which leaves what the text itself says. The last part of a name remains if it can be
 * the subject: a setting such as `db.main.password`, an error's class, or a mounted secret.
 */
export const removeNames = (text: string): string =>
  [distinguishedName, negatedOption, schemaObject]
    .reduce((rest, form) => rest.replace(form, ''), text)
    .replace(filePath, (path) => /[^/.]*$/.exec(path)?.[0] ?? '')
    .replace(qualifiedName, (name) => /\w*$/.exec(name)?.[0] ?? '');
