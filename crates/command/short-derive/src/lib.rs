//! The `#[derive(Deserialize)]` that the prelude of the crate `commands-core` offers in place of serde's.
//!
//! serde writes about 240 lines for each type. `commands` has 700 such types, and the compiler's memory grows with those lines.
//! For a plain struct, this derive only lists the fields, and `commands-core/src/struct_fields.rs` reads them. Any other type is
//! passed on to serde's derive, so all of serde's attributes keep their meaning.
//!
//! A type with generic parameters has to derive `serde::Deserialize`.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::ext::IdentExt as _;
use syn::{Attribute, Data, DataStruct, DeriveInput, Fields, Ident, LitStr, Type};

/// Implements `serde::Deserialize`.
#[proc_macro_derive(Deserialize, attributes(serde))]
pub fn derive_deserialize(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    let item = syn::parse_macro_input!(input as DeriveInput);
    if !item.generics.params.is_empty() {
        let message = "derive `serde::Deserialize` for a type with generic parameters";
        return syn::Error::new_spanned(&item.generics, message).into_compile_error().into();
    }

    match PlainStruct::of(&item) {
        Some(plain_struct) => plain_struct.implementation().into(),
        None => implementation_by_serde(item).into(),
    }
}

/// What the `#[serde(…)]` attributes of a struct or a field say about reading it.
#[derive(Default)]
struct Options {
    has_default: bool,
    is_skipped: bool,
}

impl Options {
    /// `None` if an attribute is one that only serde's derive knows.
    fn of(attributes: &[Attribute]) -> Option<Self> {
        let mut options = Self::default();

        for attribute in attributes.iter().filter(|attribute| is_for_serde(attribute)) {
            // Parsing also fails if a value is left unread, as in `default = "function"`.
            let parsed = attribute.parse_nested_meta(|option| {
                if option.path.is_ident("default") {
                    options.has_default = true;
                } else if option.path.is_ident("skip") {
                    options.is_skipped = true;
                } else if option.path.is_ident("skip_serializing_if") {
                    option.value()?.parse::<LitStr>()?;
                } else {
                    return Err(option.error("this is for serde's derive"));
                }
                Ok(())
            });
            parsed.ok()?;
        }
        Some(options)
    }
}

fn is_for_serde(attribute: &Attribute) -> bool {
    attribute.path().is_ident("serde")
}

/// A struct with named fields, all of whose attributes [`Options`] knows.
struct PlainStruct<'a> {
    name: &'a Ident,
    has_default: bool,
    fields: Vec<(&'a Ident, &'a Type, Options)>,
}

impl<'a> PlainStruct<'a> {
    fn of(item: &'a DeriveInput) -> Option<Self> {
        let Data::Struct(DataStruct { fields: Fields::Named(named), .. }) = &item.data else {
            return None;
        };

        let mut fields = Vec::new();
        for field in &named.named {
            fields.push((field.ident.as_ref()?, &field.ty, Options::of(&field.attrs)?));
        }
        Some(Self { name: &item.ident, has_default: Options::of(&item.attrs)?.has_default, fields })
    }

    /// Each field that is read gets a variable, its slot, which `fill_slots` fills. The struct is then made of the slots.
    fn implementation(&self) -> TokenStream {
        let mut keys = Vec::new();
        let mut are_required = Vec::new();
        let mut slots = Vec::new();
        let mut slot_types = Vec::new();
        let mut field_values = Vec::new();

        for (field, field_type, options) in &self.fields {
            let slot = format_ident!("slot_{}", slots.len());
            let value = match (options.is_skipped, options.has_default, self.has_default) {
                (true, false, true) => quote!(defaults.#field),
                (true, _, _) => quote!(Default::default()),
                (false, true, _) => quote!(#slot.unwrap_or_default()),
                (false, false, true) => quote!(#slot.unwrap_or(defaults.#field)),
                (false, false, false) => quote!(::commands_core::struct_fields::required(#slot)),
            };
            field_values.push(quote!(#field: #value));

            if !options.is_skipped {
                keys.push(field.unraw().to_string());
                are_required.push(!options.has_default && !self.has_default);
                slots.push(slot);
                slot_types.push(field_type);
            }
        }

        let name = self.name;
        let name_text = name.to_string();
        let defaults = self.has_default.then(|| quote!(let defaults = <Self as Default>::default();));

        quote! {
            #[automatically_derived]
            impl<'de> ::serde::Deserialize<'de> for #name {
                fn deserialize<D: ::serde::Deserializer<'de>>(source: D) -> ::core::result::Result<Self, D::Error> {
                    source.deserialize_struct(#name_text, <Self as ::commands_core::struct_fields::FromFields>::KEYS, ::commands_core::struct_fields::StructVisitor::NEW)
                }
            }

            #[automatically_derived]
            impl ::commands_core::struct_fields::FromFields for #name {
                const NAME: &str = #name_text;
                const KEYS: &[&str] = &[#(#keys),*];

                fn from_fields<'de, A: ::serde::de::MapAccess<'de>>(object: A) -> ::core::result::Result<Self, A::Error> {
                    #(let mut #slots: Option<#slot_types> = None;)*
                    match ::commands_core::struct_fields::fill_slots(object, Self::KEYS, &[#(#are_required),*], &mut [#(&mut #slots),*]) {
                        Ok(()) => {
                            #defaults
                            Ok(Self { #(#field_values),* })
                        }
                        Err(error) => Err(error),
                    }
                }
            }
        }
    }
}

/// One derive cannot call another. But serde can derive the code for a type from a copy of its definition
/// (<https://serde.rs/remote-derive.html>).
fn implementation_by_serde(mut copy: DeriveInput) -> TokenStream {
    let name = std::mem::replace(&mut copy.ident, format_ident!("CopyForSerde"));
    let name_text = name.to_string();

    // Only the implementation below uses the copy.
    copy.vis = syn::Visibility::Inherited;

    // The attributes of other derives, such as clap's, would be unknown on the copy.
    let clean_fields =
        |fields: &mut Fields| fields.iter_mut().for_each(|field| field.attrs.retain(is_for_serde));
    copy.attrs.retain(is_for_serde);
    match &mut copy.data {
        Data::Struct(data) => clean_fields(&mut data.fields),
        Data::Enum(data) => {
            for variant in &mut data.variants {
                variant.attrs.retain(is_for_serde);
                clean_fields(&mut variant.fields);
            }
        }
        Data::Union(_) => {}
    }

    quote! {
        #[allow(clippy::all, reason = "the original is checked")]
        const _: () = {
            // Without the empty bound, `#[serde(default)]` would ask the copy to implement `Default`.
            #[derive(::serde::Deserialize)]
            #[serde(remote = #name_text, bound = "")]
            #copy

            #[automatically_derived]
            impl<'de> ::serde::Deserialize<'de> for #name {
                fn deserialize<D: ::serde::Deserializer<'de>>(source: D) -> ::core::result::Result<Self, D::Error> {
                    CopyForSerde::deserialize(source)
                }
            }
        };
    }
}
