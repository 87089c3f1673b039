#!/bin/sh
# Creates the Java runtime of the target "slim" in a directory that becomes its /usr/local. It stays empty if the base image has Java.
set -eu
mkdir -p "$1/bin" "$1/lib"
! command -v java || exit 0
sh "${0%/*}/add-packages.sh" openjdk-25-jdk-headless
runtime=$1/lib/java

# Beside Java SE: TLS and logins; JMX, Flight Recorder and the HTTP server of metrics agents; and what the libraries use.
modules=java.se,jdk.crypto.cryptoki,jdk.security.auth,jdk.security.jgss,jdk.naming.dns
modules=$modules,jdk.management,jdk.management.agent,jdk.management.jfr,jdk.naming.rmi,jdk.httpserver
modules=$modules,jdk.charsets,jdk.net,jdk.unsupported,jdk.zipfs
# Debian's modules have 750 MB of native debug symbols.
jlink --add-modules "$modules" --compress zip-6 --no-header-files --no-man-pages --exclude-files '**.debuginfo' --output "$runtime"

cp --remove-destination /etc/ssl/certs/java/cacerts "$runtime/lib/security/cacerts"
"$runtime/bin/java" -Xshare:dump # Castellan's class data archive builds on the JDK's.
ln -s ../lib/java/bin/java ../lib/java/bin/keytool "$1/bin"
