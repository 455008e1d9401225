//! Entries as the documents of Active Directory and RFC 4514 describe them.

use super::*;

fn entry(dn: &str, attributes: &[(&str, &str)]) -> SearchEntry {
    let attribute = |(name, values): &(&str, &str)| {
        ((*name).to_owned(), values.split('|').map(str::to_owned).collect())
    };
    SearchEntry {
        dn: dn.into(),
        attrs: attributes.iter().map(attribute).collect(),
        bin_attrs: Default::default(),
    }
}

#[test]
fn all_spellings_of_a_name_are_one() {
    for same in
        [r"CN=Smith\, John , O = Acme", r"cn=smith\2C  john,o=acme", r#"cn="Smith, John",o=Acme"#]
    {
        assert_eq!(plain(same), r"cn=smith\2c john,o=acme", "{same}");
    }
    assert_eq!(plain(r"uid=z+cn=\E5\BC\A0,o=a"), plain("cn=张+uid=z,o=a"));
    assert_ne!(plain(r"cn=a\,ou=b,o=c"), plain("cn=a,ou=b,o=c"));
}

#[test]
fn groups_find_their_members_in_every_way() {
    let all = |entries: Vec<SearchEntry>| {
        Entries::from_iter(entries.into_iter().map(|it| (plain(&it.dn), it)))
    };
    let people =
        all(vec![entry(r"CN=Smith\, J,O=a", &[("uid", "JSmith"), ("primaryGroupID", "513")])]);
    let groups = all(vec![
        entry("cn=a", &[("cn", "a"), ("member", r"cn=smith\2c j, o=A")]),
        entry("cn=b", &[("cn", "b"), ("uniqueMember", r"cn=Smith\, J,o=a#'01'B")]),
        entry("cn=c", &[("cn", "c"), ("memberUid", "jsmith")]),
        entry("cn=d", &[("cn", "d"), ("primaryGroupToken", "513")]),
        entry("cn=e", &[("cn", "e"), ("member", "CN=D")]),
        entry("cn=f", &[("cn", "f"), ("primaryGroupToken", "514")]),
    ]);
    let company = LdapConfig::default().company(&people, &groups, &Entries::new(), 0).unwrap();
    assert_eq!(company.people["JSmith"].groups, ["a", "b", "c", "d", "e"]);
}

#[test]
fn a_disabled_or_expired_account_is_locked() {
    for (name, value, wanted) in [
        ("userAccountControl", "512", false),
        ("userAccountControl", "66050", true),
        ("accountExpires", "0", false),
        ("accountExpires", "9223372036854775807", false),
        ("accountExpires", "116444736000020000", false),
        ("accountExpires", "116444736000010000", true),
        ("nsAccountLock", "TRUE", true),
    ] {
        assert_eq!(is_locked(&entry("", &[(name, value)]), 1), wanted, "{name} {value}");
    }
}

#[test]
fn ranges_are_followed_to_their_end() {
    let mut group = entry("cn=g", &[("member;range=0-1", "a|b")]);
    assert_eq!(take_ranges(&mut group).unwrap(), ["member;range=2-*"]);
    group.attrs.extend(entry("", &[("member;range=2-*", "c")]).attrs);
    assert!(take_ranges(&mut group).unwrap().is_empty());
    assert_eq!(group.attrs["member"], ["a", "b", "c"]);
    take_ranges(&mut entry("cn=g", &[("member;range=0-2", "a|b")])).unwrap_err();
}
