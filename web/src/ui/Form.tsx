import { ChevronDown } from "lucide-preact";
import type { ComponentChildren, ComponentProps, LooseInputHTMLAttributes, RenderableProps } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { problemOf, type Problem } from "../api/client";

/** Values returns the value of a form's field by its name. */
export type Values = (name: string) => string;

export function valuesOf(form: HTMLFormElement): Values {
  const data = new FormData(form);
  return (name) => String(data.get(name) ?? "");
}

/** useSubmit sends a form once at a time, and keeps the error of the last attempt. */
export function useSubmit(send: (values: Values) => Promise<unknown>) {
  const [state, setState] = useState<{ busy?: boolean; problem?: Problem }>({});
  async function onSubmit(event: SubmitEvent) {
    event.preventDefault();
    if (state.busy) return;
    const values = valuesOf(event.target as HTMLFormElement);
    setState({ busy: true });
    try {
      await send(values);
      setState({});
    } catch (error) {
      setState({ problem: problemOf(error) });
    }
  }
  return { ...state, onSubmit, clearProblem: () => setState(({ busy }) => ({ busy })) };
}

interface FieldProps {
  label: string;
  hint?: ComponentChildren;
  /** Why the value is wrong. It replaces the hint. */
  error?: string;
  onValue?: (value: string) => void;
}

function Hint({ id, hint, error }: Pick<FieldProps, "hint" | "error"> & { id?: string }) {
  return <small id={id}>{error ? <span data-tone="bad">{error}</span> : hint}</small>;
}

function Field({ id, label, hint, error, children }: RenderableProps<FieldProps & { id: string }>) {
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children}
      <Hint id={`${id}-hint`} hint={hint} error={error} />
    </div>
  );
}

interface InputProps extends FieldProps, LooseInputHTMLAttributes {
  list?: string;
  /** What a valid value looks like. It replaces the hint while the value is invalid. */
  rule?: string;
  /** Returns why a value is invalid, or "". It adds to the browser's own checks. */
  check?: (value: string) => string;
}

export function Input({ label, hint, error, rule, check, onValue, ...rest }: InputProps) {
  const id = useId();
  const element = useRef<HTMLInputElement>(null);
  // The rules can change while the value does not.
  useLayoutEffect(() => {
    if (check) element.current?.setCustomValidity(check(element.current.value));
  });
  const [invalid, setInvalid] = useState(false);
  function onInput({ currentTarget: input }: { currentTarget: HTMLInputElement }) {
    if (check) input.setCustomValidity(check(input.value));
    setInvalid(!input.validity.valid);
    onValue?.(input.value);
  }
  return (
    <Field
      id={id}
      label={label}
      hint={invalid ? <span data-tone="bad">{rule ?? hint}</span> : hint}
      error={invalid ? undefined : error}
    >
      <input
        id={id}
        ref={element}
        aria-describedby={`${id}-hint`}
        autocomplete="off"
        autocapitalize="none"
        spellcheck={false}
        aria-invalid={invalid || Boolean(error)}
        onInput={onInput}
        onInvalid={() => setInvalid(true)}
        {...(rest as ComponentProps<"input">)}
      />
    </Field>
  );
}

export function Textarea({
  label,
  hint,
  onValue,
  ...rest
}: Omit<FieldProps, "error"> & ComponentProps<"textarea">) {
  const id = useId();
  return (
    <Field id={id} label={label} hint={hint}>
      <textarea
        id={id}
        aria-describedby={`${id}-hint`}
        rows={6}
        spellcheck={false}
        onInput={(event) => onValue?.(event.currentTarget.value)}
        {...rest}
      />
    </Field>
  );
}

/** Suggestions is an Input that offers values, and accepts others too. */
export function Suggestions({ values, ...rest }: InputProps & { values: string[] }) {
  const id = useId();
  return (
    <>
      <Input list={id} {...rest} />
      <datalist id={id}>
        {values.map((value) => (
          <option key={value} value={value} />
        ))}
      </datalist>
    </>
  );
}

export type Option = [value: string, label: string];

export function Select({
  label,
  hint,
  error,
  options,
  onValue,
  ...rest
}: FieldProps & ComponentProps<"select"> & { options: Option[] }) {
  const id = useId();
  return (
    <Field id={id} label={label} hint={hint} error={error}>
      <div class="select">
        <select
          id={id}
          aria-describedby={`${id}-hint`}
          aria-invalid={Boolean(error)}
          onChange={(event) => onValue?.(event.currentTarget.value)}
          {...rest}
        >
          {options.map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
        <ChevronDown />
      </div>
    </Field>
  );
}

/** Segments is a row of radio buttons, for a choice between a few short options. */
export function Segments({
  label,
  hint,
  options,
  name,
  value,
  onValue,
}: Omit<FieldProps, "error"> & { options: Option[]; name?: string; value: string }) {
  const id = useId();
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      <div class="segments">
        {options.map(([option, text]) => (
          <label key={option}>
            <input
              type="radio"
              name={name ?? id}
              value={option}
              checked={option === value}
              onChange={() => onValue?.(option)}
            />
            {text}
          </label>
        ))}
      </div>
      <small>{hint}</small>
    </fieldset>
  );
}

export function Checkbox({
  label,
  hint,
  error,
  ...rest
}: Omit<FieldProps, "onValue"> & Omit<LooseInputHTMLAttributes, "type" | "role">) {
  return (
    <label class="checkbox">
      <input type="checkbox" {...rest} />
      <span>
        {label}
        <Hint hint={hint} error={error} />
      </span>
    </label>
  );
}

interface CheckboxesProps extends Omit<FieldProps, "onValue"> {
  options: Option[];
  values: string[];
  onValues: (values: string[]) => void;
}

/** Checkboxes is a choice of any number of options. */
export function Checkboxes({ label, hint, error, options, values, onValues }: CheckboxesProps) {
  const toggled = (value: string) =>
    values.includes(value) ? values.filter((other) => other !== value) : [...values, value];
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      <div class="choices">
        {options.map(([value, text]) => (
          <Checkbox
            key={value}
            label={text}
            checked={values.includes(value)}
            onChange={() => onValues(toggled(value))}
          />
        ))}
      </div>
      <Hint hint={hint} error={error} />
    </fieldset>
  );
}
