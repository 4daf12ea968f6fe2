import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../text";
import { Input } from "../ui/Form";

const minLength = 12;

/** PasswordFields asks twice for a new password. The form's value is called "password". */
export function PasswordFields({ label = t.password.label }: { label?: string }) {
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const box = useRef<HTMLDivElement>(null);
  const differs = password !== repeated;
  useLayoutEffect(() => {
    box.current?.querySelector("input")?.setCustomValidity(differs ? t.password.differs : "");
  }, [differs]);
  const common = { type: "password", autocomplete: "new-password", required: true } as const;
  return (
    <>
      <Input
        {...common}
        label={label}
        name="password"
        minLength={minLength}
        hint={t.password.rule(minLength)}
        onValue={setPassword}
      />
      <div ref={box}>
        <Input
          {...common}
          label={t.password.repeat}
          hint={repeated && differs && t.password.differs}
          aria-invalid={Boolean(repeated) && differs}
          onValue={setRepeated}
        />
      </div>
    </>
  );
}
