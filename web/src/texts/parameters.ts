// The texts of the field for parameters, which loads later.

export const parameterTexts = {
  parameters: "Parameters",
  parametersHint: "One NAME = VALUE on each line, under the names of the software's own manual.",
  parameterList: "All parameters",
  preset: (value: string) => `default ${value}`,
};
