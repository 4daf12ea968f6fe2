import type { LucideIcon } from "lucide-preact";
import type { ComponentProps } from "preact";

export type Variant = "primary" | "danger" | "quiet";

interface Props extends Omit<ComponentProps<"button">, "icon"> {
  variant?: Variant;
  icon?: LucideIcon;
}

export function Button({ variant, icon: Icon, children, ...rest }: Props) {
  return (
    <button type="button" class="button" data-variant={variant} {...rest}>
      {Icon && <Icon />}
      {children}
    </button>
  );
}

export function IconButton({ label, ...rest }: Props & { label: string }) {
  return <Button class="button square" variant="quiet" aria-label={label} title={label} {...rest} />;
}
