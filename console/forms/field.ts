import type { ComponentType, ReactNode } from 'react';
import type { OptionalFeature } from '../../src/contracts/config/features.ts';
import type { Versions } from './merge.ts';

/** A radio button or checkbox. */
interface Choice {
  value: string;
  label: string;
  description?: string;
  disabled?: boolean;
}

/** A text field, a select if it has `options`, or radio buttons if it has `choices`. */
export interface Field {
  name: string;
  label: string;
  description?: ReactNode;
  /** Shown under the input, such as the effect of its value. */
  below?: ReactNode;
  initial?: string | undefined;
  /** Hides the field until this is in use. It then keeps its initial value. */
  feature?: OptionalFeature;
  required?: boolean;
  multiline?: boolean;
  /** A tall text area with a fixed-width font. */
  code?: boolean;
  /** Turns off autofill and spell checking, and hides a single-line value. */
  secret?: boolean;
  type?: 'number' | 'datetime-local';
  choices?: readonly Choice[];
  /** Shows the choices as checkboxes. The value is a comma-separated list. */
  multiple?: boolean;
  options?: readonly string[];
  /** The label of an extra option that leaves the select blank. */
  blankOption?: string;
  /** The name of a field that this one fills in. Changing this one discards what was typed there. */
  fills?: string;
  /** Replaces the standard input. */
  control?: ComponentType<ControlProps>;
  /** Returns an error message for an invalid value. */
  validate?(value: string): string | undefined;
  /** Where the value is in the request, such as `owner.id`, if not under `name`. The server's errors name this path. */
  path?: string;
  /** Combines the input with another user's change. By default, checkboxes and lines are merged. */
  merge?(versions: Versions<string>): string;
}

/** The values of a form by field name. Blank fields are omitted. */
export type FormValues = Partial<Record<string, string>>;

/** A field and its current value. */
export interface ControlProps {
  field: Field;
  value: string;
  onChange(value: string): void;
}
