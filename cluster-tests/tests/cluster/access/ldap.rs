//! The directory follows a real LDAP server, over TLS.

use super::*;

const SLAPD: &str = "include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
TLSCertificateFile @/node-1.pem
TLSCertificateKeyFile @/node-1.key
security tls=1
require authc
database ldif
suffix o=acme
rootdn cn=reader,o=acme
rootpw CANARY-of-the-console
directory @/ldap
";

/// ann leads Sales. The others are in Sales/East; one of them is a clerk, and clerks are staff.
fn company(site: &Site, port: u16, people: &[&str], clerk: &str) -> Helper {
    let mut entries = format!("dn: o=acme\nobjectClass: organization\no: acme\n
dn: ou=Sales,o=acme\nobjectClass: organizationalUnit\nou: Sales\nseeAlso: uid=ann,ou=Sales,o=acme\n
dn: ou=East,ou=Sales,o=acme\nobjectClass: organizationalUnit\nou: East\n
dn: uid=ann,ou=Sales,o=acme\nobjectClass: inetOrgPerson\nuid: ann\ncn: Ann\nsn: A\n
dn: cn=clerks,o=acme\nobjectClass: groupOfNames\ncn: clerks\nmember: uid={clerk},ou=east,ou=sales,o=acme\nmember: cn=staff,o=acme\n
dn: cn=heads,o=acme\nobjectClass: groupOfNames\ncn: heads\nmember: o=acme\n
dn: cn=heads,ou=Sales,o=acme\nobjectClass: groupOfNames\ncn: heads\nmember: uid=ann,ou=Sales,o=acme\n
dn: cn=staff,o=acme\nobjectClass: groupOfNames\ncn: staff\nmember: cn=clerks,o=acme\n");
    for id in people {
        entries += &format!(
            "\ndn: uid={id},ou=East,ou=Sales,o=acme\nobjectClass: inetOrgPerson\nuid: {id}\ncn: {id}\nsn: {id}\nmanager: uid=ann,ou=Sales,o=acme\n"
        );
    }
    let _first = std::fs::remove_dir_all(site.file("ldap"));
    std::fs::create_dir(site.file("ldap")).unwrap();
    std::fs::write(site.file("slapd.conf"), site.placed(SLAPD)).unwrap();
    std::fs::write(site.file("entries"), entries).unwrap();
    assert_eq!(run("/usr/sbin/slapadd", &site.placed("-f @/slapd.conf -l @/entries")), "");
    Helper::on(
        port,
        Command::new("/usr/sbin/slapd")
            .args(["-d", "0", "-h", &format!("ldap://127.0.0.1:{port}"), "-f"])
            .arg(site.file("slapd.conf")),
    )
}

#[test]
fn people_groups_and_departments_stay_in_step() {
    if !is_installed("slapd", "test -x /usr/sbin/slapd") {
        return;
    }
    let port = ports::free(1)[0];
    let site = Site::start(
        1,
        &format!(
            "[ldap]\nurl = 'ldap://127.0.0.1:{port}'\nauthority = '@/authority.pem'\nbase = 'o=acme'\n\
             bind_dn = 'cn=reader,o=acme'\npassword_file = '@/secret'\npause_seconds = 1"
        ),
    );
    let (root, server) = (site.root(), company(&site, port, &["bob", "carl"], "bob"));
    let person =
        |id| root.call("GetPerson", json!({"person_id": id})).unwrap_or_default()["person"].take();
    wait_for("it is read", || person("bob")["groups"] == json!(["clerks", "staff"]));
    assert_eq!([&person("bob")["department"], &person("bob")["leader"]], ["Sales/East", "ann"]);
    assert_eq!(
        root.good("GetDepartment", json!({"department_id": "Sales"}))["department"]["leader"],
        "ann"
    );
    assert_eq!(person("ann")["groups"], json!(["cn=heads,ou=sales,o=acme"]));
    let [bob, carl] = ["bob", "carl"].map(|it| site.caller(it, ""));
    carl.good("MuteNotices", json!({"person_id": "carl", "muted": ["copy"]}));

    let failures = || site.cluster.printed(1).matches("ldap_not_taken").count();
    let before = failures();
    drop(server);
    wait_for("a reading fails", || failures() > before);
    bob.good("WhoAmI", json!({}));
    let _server = company(&site, port, &["carl"], "carl");
    wait_for("bob has left", || bob.code("WhoAmI", json!({})) == "UNAUTHENTICATED");
    assert_eq!(
        [&carl.good("WhoAmI", json!({}))["groups"][0], &person("carl")["muted"][0]],
        ["clerks", "copy"]
    );
    wait_for("only the changes are recorded", || {
        site.audit().iter().filter(|it| it.starts_with("ldap")).count() == 2
    });
}
