// The parameters of a cluster's software, which are settings under the software's own names.
import { useState } from "preact/hooks";
import type { Schema } from "../../api/client";
import type { Kind } from "../../api/kinds";
import { parameterTexts as text } from "../../texts/parameters";
import { Textarea } from "../../ui/Form";

type Values = Record<string, string>;

/** parametersIn returns the values that belong to no setting. */
const parametersIn = (kind: Kind | undefined, values: Values = {}): Values =>
  Object.fromEntries(
    Object.entries(values).filter(([name]) => !kind?.settings?.some((setting) => setting.name === name)),
  );

/** changesIn returns how typed lines differ from some values. A value that is gone becomes empty, which resets it. */
function changesIn(lines: string, present: Values): Values {
  const typed: Values = Object.fromEntries(Object.keys(present).map((name) => [name, ""]));
  for (const [, name = "", value = ""] of lines.matchAll(/^[ \t]*([^\s=#]+)[ \t]*=?(.*)$/gm)) {
    typed[name] = value.trim();
  }
  return Object.fromEntries(Object.entries(typed).filter(([name, value]) => value !== present[name]));
}

function valuesText({ type, choices, minimum = 0, maximum, unit = "" }: Schema["ClusterParameter"]): string {
  const isNumber = type === "integer" || type === "real";
  return choices?.join(", ") ?? (isNumber ? `${minimum} … ${maximum ?? ""} ${unit}` : type);
}

function factsOf(parameter: Schema["ClusterParameter"]): string {
  const preset = parameter.default && text.preset(parameter.default);
  return [valuesText(parameter).trim(), preset, parameter.change].filter(Boolean).join(" · ");
}

interface Props {
  kind?: Kind;
  /** The settings and the parameters that the cluster has or inherits. */
  values?: Values;
  onChanges: (changes: Values) => void;
}

export function ParameterField({ kind, values, onChanges }: Props) {
  const [present] = useState(() => parametersIn(kind, values));
  const [lines, setLines] = useState(() =>
    Object.entries(present)
      .map(([name, value]) => `${name} = ${value}\n`)
      .join(""),
  );
  if (!kind?.parameters) return null;

  return (
    <details open={Object.keys(present).length > 0}>
      <summary>{text.parameters}</summary>
      <Textarea
        label={text.parameters}
        hint={text.parametersHint}
        value={lines}
        onValue={(typed) => {
          setLines(typed);
          onChanges(changesIn(typed, present));
        }}
      />
      <details>
        <summary>{text.parameterList}</summary>
        <ul>
          {kind.parameters.map((parameter) => (
            <li key={parameter.name}>
              <code>{parameter.name}</code> <small>{factsOf(parameter)}</small>
            </li>
          ))}
        </ul>
      </details>
    </details>
  );
}
