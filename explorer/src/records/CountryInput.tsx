/** A field that takes a country's name in the user's language, or its ISO 3166-1 code. */
import { type ComponentProps, type ReactElement, useId, useLayoutEffect, useRef, useState } from "react";
import { useCountries, useFormat, useLanguage, useText } from "../text";
import { findCountries } from "../text/countries";
import { Input, UNPARSED_PREFIX } from "../ui/fields";

/**
 * The value is the country's code. While the text does not name exactly one country, the value is `UNPARSED_PREFIX`
 * followed by the text, and the form cannot be submitted.
 */
export function CountryInput({ value, onChange, ...props }: ComponentProps<typeof Input>): ReactElement {
  const t = useText("validity");
  const format = useFormat();
  const { locale } = useLanguage();
  const countries = useCountries();
  const listId = useId();
  const input = useRef<HTMLInputElement>(null);
  const [isFocused, setFocused] = useState(false);
  // The typed text stays in the field, because the first letters of a name may be the code of another country.
  const [lastInput, setLastInput] = useState<{ text: string; value: string }>();
  const unparsedText = value.startsWith(UNPARSED_PREFIX) ? value.slice(UNPARSED_PREFIX.length) : undefined;
  const problem = unparsedText === undefined ? "" : t("unknownCountry");
  useLayoutEffect(() => input.current?.setCustomValidity(problem && `${problem} ${t("countryAdvice")}`));
  // When the user leaves the field, the error replaces the hint. Both take one line, because a click on the next
  // control would be lost if the layout shifted.
  const showsProblem = problem !== "" && !isFocused;
  const hint = value && !problem ? `${format.country(value)} (${value})` : t("countryHint");
  function change(text: string): void {
    const [code, secondCode] = findCountries(text, countries, locale);
    const changed = code && !secondCode ? code : text.trim() && UNPARSED_PREFIX + text;
    setLastInput({ text, value: changed });
    onChange(changed);
  }
  return (
    <>
      <Input
        {...props}
        ref={input}
        list={listId}
        hint={showsProblem ? undefined : (props.hint ?? hint)}
        error={showsProblem ? problem : props.error}
        value={unparsedText ?? (lastInput?.value === value ? lastInput.text : value)}
        onChange={change}
        onFocus={() => setFocused(true)}
        onBlur={() => setFocused(false)}
      />
      <datalist id={listId}>
        {isFocused && countries.map(([code, name]) => <option key={code} value={name} />)}
      </datalist>
    </>
  );
}
