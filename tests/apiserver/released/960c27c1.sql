-- pg_dumpall of the PostgreSQL 15 server that belongs to 960c27c1.jsonl. Each database has a table `marker` with its own name as
-- the one row. All passwords are made up. Load it as `postgres` into a server that has the role platform_admin.

--
-- PostgreSQL database cluster dump
--


SET default_transaction_read_only = off;

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;

--
-- Roles
--

CREATE ROLE _midway;
ALTER ROLE _midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:qJBNWXs1lanfTSlN6LQ1kA==$I/fAkrbBF6yB/OpsCU4mgmtoeXebNxozzDZsmBiKFac=:63pQ6XWVA0xKxWYaHnmYmeBq1NUYKLIjtMSqplxvkKE=';
COMMENT ON ROLE _midway IS 'covenant:45198522-1e29-4f15-bed4-d33f8a119126';
CREATE ROLE _once;
ALTER ROLE _once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:15UcUDEkkidItvsUt1uSqQ==$baotb0EErqsWYURWp3CRbvOu1JUNIuN2bhaRFGVico4=:Na4pCOwNZp7XTm4d18kPx2/3/apUu0/u42t2VsXyr9Q=';
COMMENT ON ROLE _once IS 'covenant:85e2b4d9-bc6c-4760-a6f5-9a0b6efb231a';
CREATE ROLE _released;
ALTER ROLE _released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:mwIFgHrFyFju8l2rQbkFsQ==$OuflS+IRFvK6JLsVQBUig0pwfWEZgi3nY077eWxs43k=:AITC8dTH10rBKDHS3wjyDZRgAFxY7eqg6jAwF75Fcnk=';
COMMENT ON ROLE _released IS 'covenant:6d61a000-9119-4a8c-a4ae-680002b04e1d';
CREATE ROLE _revoked;
ALTER ROLE _revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _revoked IS 'covenant:76ad64ab-e722-4e59-8544-028820d4f92b';
CREATE ROLE _twice;
ALTER ROLE _twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE _twice IS 'covenant:de6ab877-ef31-453f-8496-9264f62a7de2';
CREATE ROLE _writer;
ALTER ROLE _writer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:jveBVUdCzMhn9RkC2ZHi9g==$zlbnAWxUwAKKDD5BN5EGws6fIM4s/P4Y9jickAtgRlU=:a5sqSCN/9B9fOElNDy4rPzxIPks9+kLM40ihb/Uh16w=';
COMMENT ON ROLE _writer IS 'covenant:e7315adf-cc38-4ae9-b6e6-ecd5006bf102';
CREATE ROLE first;
ALTER ROLE first WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:VgnuTztX9rSQzaqgdEP2uA==$l9EetlYitomjayhqUKtnPSKqoVtPByPS8WAizhfm5cQ=:mui6N/OcDPHNNf+SHyXv4rdSwlzw73msuxC5diGCKMw=';
COMMENT ON ROLE first IS 'covenant:2ecea966-a154-48ca-829c-7166463ad080';
CREATE ROLE halfway;
ALTER ROLE halfway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:WKBNhC/IA2NWjOSVZGD8uw==$ADTTk1L4CEagwc2V2mmXdj1R+40fCCGrDCEWlFbMI0k=:+Fr+dy//kcuYabOG88lZbDo5e4sGT03VXxcD1/+n4Rk=';
COMMENT ON ROLE halfway IS 'covenant:6109cfde-22a7-42e1-ab3e-3770b5e93426';
CREATE ROLE midway;
ALTER ROLE midway WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:STPkcUnM9wo/Qg01VNiHTA==$ztVu9l0Z8mPpQ5O/pHlUjn+//IA/jjkG5W0oAkWBLoE=:gSzxS/Jyg3GoK5sTvpb+DMCFUYlwEhLQZJx95bk7nUc=';
COMMENT ON ROLE midway IS 'covenant:45198522-1e29-4f15-bed4-d33f8a119126';
CREATE ROLE once;
ALTER ROLE once WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE once IS 'covenant:85e2b4d9-bc6c-4760-a6f5-9a0b6efb231a';
CREATE ROLE plain;
ALTER ROLE plain WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:n5IF5CMhqaP8riKUeyfaYg==$YxBI1SPLf6mYga4ZEShUkyJkCi5KVBdt7IA/EZtS4G4=:gmlp0PLNfX5BWB8jVhGGnXuvKJUcSaNmLjTDca7js14=';
COMMENT ON ROLE plain IS 'covenant:3119c063-e6cc-4988-9940-7051fd0c8416';
CREATE ROLE platform;
ALTER ROLE platform WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
CREATE ROLE reader;
ALTER ROLE reader WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:c+c50JGNp01C5lPRavIHCA==$lCi97wSM1X7fcR5Rc012ICorWfrSCuE4RFx2v2bluL4=:9WiW3GYHYODxlMcG4w5j9AhzTuW+PwYBM5/l40NfPAc=';
COMMENT ON ROLE reader IS 'covenant:e8c119d0-8bf7-4c42-a95c-a87f7a2c691d';
CREATE ROLE released;
ALTER ROLE released WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE released IS 'covenant:6d61a000-9119-4a8c-a4ae-680002b04e1d';
CREATE ROLE revoked;
ALTER ROLE revoked WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:lq50mscSYLJUdp8zZxr1zQ==$2VeXGi0cW5xFyBGWMZulCEBt3PK9ftXQj0UNFNs68F8=:xt1VILbH9cPAGSTdk7BI3NxRU5Sk721xr3F07WeVOSs=';
COMMENT ON ROLE revoked IS 'covenant:76ad64ab-e722-4e59-8544-028820d4f92b';
CREATE ROLE shared;
ALTER ROLE shared WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:o1rPYyYo2Qi090/Zvu/PIQ==$8ae5WEy7dKYBl5Zz1owLEbj0s1JpiASga+iU73Y2U9k=:8YcGwvu1PS+pskvDRHOQE/1SMknx19F3c0smAeCKi+4=';
COMMENT ON ROLE shared IS 'covenant:9cf8a4eb-638c-4b04-94c6-f74f1c5cec12';
CREATE ROLE "shared-readers";
ALTER ROLE "shared-readers" WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE "shared-readers" IS 'covenant:9cf8a4eb-638c-4b04-94c6-f74f1c5cec12 prepared';
CREATE ROLE "shared-writers";
ALTER ROLE "shared-writers" WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB NOLOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE "shared-writers" IS 'covenant:9cf8a4eb-638c-4b04-94c6-f74f1c5cec12 prepared';
CREATE ROLE twice;
ALTER ROLE twice WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:DTtBT+MzH/V7yoUGcce4aA==$FND70X+vHH3bH3f5o8+yS38RNmI5IbvneumsvaDRJ8I=:sz7tP1L3ED5t9YMplOVNmG+bfbxVO9OKsUunBAJOUf0=';
COMMENT ON ROLE twice IS 'covenant:de6ab877-ef31-453f-8496-9264f62a7de2';
CREATE ROLE viewer;
ALTER ROLE viewer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS PASSWORD 'SCRAM-SHA-256$4096:qt1pyoDc950cW9o8h18Cjg==$4dcScJ9/gFA1oHSOUsZypEE70UoM7BMX5X6mMXJdFkk=:O+DhPR/zFWgjCkf63HxuamU7qBgBShQ+cSe4okD24g0=';
COMMENT ON ROLE viewer IS 'covenant:e2c5ac89-a525-462e-b272-2c7802d9e4d9';
CREATE ROLE writer;
ALTER ROLE writer WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS;
COMMENT ON ROLE writer IS 'covenant:e7315adf-cc38-4ae9-b6e6-ecd5006bf102';

--
-- User Configurations
--

--
-- User Config "_midway"
--

ALTER ROLE _midway SET role TO 'midway';

--
-- User Config "_once"
--

ALTER ROLE _once SET role TO 'once';

--
-- User Config "_released"
--

ALTER ROLE _released SET role TO 'released';

--
-- User Config "_revoked"
--

ALTER ROLE _revoked SET role TO 'revoked';

--
-- User Config "_twice"
--

ALTER ROLE _twice SET role TO 'twice';

--
-- User Config "_writer"
--

ALTER ROLE _writer SET role TO 'writer';


--
-- Role memberships
--

GRANT _midway TO platform_admin WITH ADMIN OPTION;
GRANT _once TO platform_admin WITH ADMIN OPTION;
GRANT _released TO platform_admin WITH ADMIN OPTION;
GRANT _revoked TO platform_admin WITH ADMIN OPTION;
GRANT _twice TO platform_admin WITH ADMIN OPTION;
GRANT _writer TO platform_admin WITH ADMIN OPTION;
GRANT first TO platform_admin WITH ADMIN OPTION;
GRANT halfway TO platform_admin WITH ADMIN OPTION;
GRANT midway TO _midway;
GRANT midway TO platform_admin WITH ADMIN OPTION;
GRANT once TO _once;
GRANT once TO platform_admin WITH ADMIN OPTION;
GRANT plain TO platform_admin WITH ADMIN OPTION;
GRANT reader TO platform_admin WITH ADMIN OPTION;
GRANT released TO _released;
GRANT released TO platform_admin WITH ADMIN OPTION;
GRANT revoked TO _revoked;
GRANT revoked TO platform_admin WITH ADMIN OPTION;
GRANT shared TO platform_admin WITH ADMIN OPTION;
GRANT "shared-readers" TO platform_admin WITH ADMIN OPTION;
GRANT "shared-readers" TO viewer;
GRANT "shared-writers" TO platform_admin WITH ADMIN OPTION;
GRANT "shared-writers" TO writer;
GRANT twice TO _twice;
GRANT twice TO platform_admin WITH ADMIN OPTION;
GRANT viewer TO platform_admin WITH ADMIN OPTION;
GRANT writer TO _writer;
GRANT writer TO platform_admin WITH ADMIN OPTION;







--
-- Databases
--

--
-- Database "template1" dump
--

\connect template1

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "first" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: first; Type: DATABASE; Schema: -; Owner: first
--

CREATE DATABASE first WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE first OWNER TO first;

\connect first

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE first; Type: COMMENT; Schema: -; Owner: first
--

COMMENT ON DATABASE first IS 'the first team wrote this
covenant-tenant:shop/heir';


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: first
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO first;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: first
--

COPY public.marker (t) FROM stdin;
first
\.


--
-- Name: DATABASE first; Type: ACL; Schema: -; Owner: first
--

REVOKE CONNECT,TEMPORARY ON DATABASE first FROM PUBLIC;
GRANT CONNECT ON DATABASE first TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "halfway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: halfway; Type: DATABASE; Schema: -; Owner: halfway
--

CREATE DATABASE halfway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE halfway OWNER TO halfway;

\connect halfway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: halfway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO halfway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: halfway
--

COPY public.marker (t) FROM stdin;
halfway
\.


--
-- Name: DATABASE halfway; Type: ACL; Schema: -; Owner: halfway
--

REVOKE CONNECT,TEMPORARY ON DATABASE halfway FROM PUBLIC;
GRANT CONNECT ON DATABASE halfway TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "midway" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: midway; Type: DATABASE; Schema: -; Owner: midway
--

CREATE DATABASE midway WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE midway OWNER TO midway;

\connect midway

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: midway
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO midway;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: midway
--

COPY public.marker (t) FROM stdin;
midway
\.


--
-- Name: DATABASE midway; Type: ACL; Schema: -; Owner: midway
--

REVOKE CONNECT,TEMPORARY ON DATABASE midway FROM PUBLIC;
GRANT CONNECT ON DATABASE midway TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "once" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: once; Type: DATABASE; Schema: -; Owner: once
--

CREATE DATABASE once WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE once OWNER TO once;

\connect once

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: once
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO once;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: once
--

COPY public.marker (t) FROM stdin;
once
\.


--
-- Name: DATABASE once; Type: ACL; Schema: -; Owner: once
--

REVOKE CONNECT,TEMPORARY ON DATABASE once FROM PUBLIC;
GRANT CONNECT ON DATABASE once TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "plain" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: plain; Type: DATABASE; Schema: -; Owner: plain
--

CREATE DATABASE plain WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE plain OWNER TO plain;

\connect plain

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: plain
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO plain;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: plain
--

COPY public.marker (t) FROM stdin;
plain
\.


--
-- Name: DATABASE plain; Type: ACL; Schema: -; Owner: plain
--

REVOKE CONNECT,TEMPORARY ON DATABASE plain FROM PUBLIC;
GRANT CONNECT ON DATABASE plain TO reader;
GRANT CONNECT ON DATABASE plain TO platform;


--
-- Name: TABLE marker; Type: ACL; Schema: public; Owner: plain
--

GRANT SELECT ON TABLE public.marker TO reader;


--
-- PostgreSQL database dump complete
--


--
-- Database "postgres" dump
--

\connect postgres

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- PostgreSQL database dump complete
--


--
-- Database "reader" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: reader; Type: DATABASE; Schema: -; Owner: reader
--

CREATE DATABASE reader WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE reader OWNER TO reader;

\connect reader

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE reader; Type: ACL; Schema: -; Owner: reader
--

REVOKE CONNECT,TEMPORARY ON DATABASE reader FROM PUBLIC;
GRANT CONNECT ON DATABASE reader TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "released" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: released; Type: DATABASE; Schema: -; Owner: released
--

CREATE DATABASE released WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE released OWNER TO released;

\connect released

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: released
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO released;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: released
--

COPY public.marker (t) FROM stdin;
released
\.


--
-- Name: DATABASE released; Type: ACL; Schema: -; Owner: released
--

REVOKE CONNECT,TEMPORARY ON DATABASE released FROM PUBLIC;
GRANT CONNECT ON DATABASE released TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "revoked" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: revoked; Type: DATABASE; Schema: -; Owner: revoked
--

CREATE DATABASE revoked WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE revoked OWNER TO revoked;

\connect revoked

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: revoked
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO revoked;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: revoked
--

COPY public.marker (t) FROM stdin;
revoked
\.


--
-- Name: DATABASE revoked; Type: ACL; Schema: -; Owner: revoked
--

REVOKE CONNECT,TEMPORARY ON DATABASE revoked FROM PUBLIC;
GRANT CONNECT ON DATABASE revoked TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "shared" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: shared; Type: DATABASE; Schema: -; Owner: shared
--

CREATE DATABASE shared WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE shared OWNER TO shared;

\connect shared

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: shared
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO shared;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: shared
--

COPY public.marker (t) FROM stdin;
shared
\.


--
-- Name: DATABASE shared; Type: ACL; Schema: -; Owner: shared
--

REVOKE CONNECT,TEMPORARY ON DATABASE shared FROM PUBLIC;
GRANT CONNECT ON DATABASE shared TO viewer;
GRANT TEMPORARY ON DATABASE shared TO "shared-writers";
GRANT CONNECT ON DATABASE shared TO writer;
GRANT CONNECT ON DATABASE shared TO platform;


--
-- Name: SCHEMA public; Type: ACL; Schema: -; Owner: pg_database_owner
--

GRANT USAGE ON SCHEMA public TO "shared-readers";
GRANT USAGE ON SCHEMA public TO "shared-writers";


--
-- Name: TABLE marker; Type: ACL; Schema: public; Owner: shared
--

GRANT SELECT ON TABLE public.marker TO "shared-readers";
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.marker TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR SEQUENCES; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT ON SEQUENCES  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT,USAGE ON SEQUENCES  TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR SCHEMAS; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT USAGE ON SCHEMAS  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT USAGE ON SCHEMAS  TO "shared-writers";


--
-- Name: DEFAULT PRIVILEGES FOR TABLES; Type: DEFAULT ACL; Schema: -; Owner: shared
--

ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT ON TABLES  TO "shared-readers";
ALTER DEFAULT PRIVILEGES FOR ROLE shared GRANT SELECT,INSERT,DELETE,UPDATE ON TABLES  TO "shared-writers";


--
-- PostgreSQL database dump complete
--


--
-- Database "twice" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: twice; Type: DATABASE; Schema: -; Owner: twice
--

CREATE DATABASE twice WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE twice OWNER TO twice;

\connect twice

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: marker; Type: TABLE; Schema: public; Owner: twice
--

CREATE TABLE public.marker (
    t text
);


ALTER TABLE public.marker OWNER TO twice;

--
-- Data for Name: marker; Type: TABLE DATA; Schema: public; Owner: twice
--

COPY public.marker (t) FROM stdin;
twice
\.


--
-- Name: DATABASE twice; Type: ACL; Schema: -; Owner: twice
--

REVOKE CONNECT,TEMPORARY ON DATABASE twice FROM PUBLIC;
GRANT CONNECT ON DATABASE twice TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "viewer" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: viewer; Type: DATABASE; Schema: -; Owner: viewer
--

CREATE DATABASE viewer WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE viewer OWNER TO viewer;

\connect viewer

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE viewer; Type: ACL; Schema: -; Owner: viewer
--

REVOKE CONNECT,TEMPORARY ON DATABASE viewer FROM PUBLIC;
GRANT CONNECT ON DATABASE viewer TO platform;


--
-- PostgreSQL database dump complete
--


--
-- Database "writer" dump
--

--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: writer; Type: DATABASE; Schema: -; Owner: writer
--

CREATE DATABASE writer WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc LOCALE = 'C';


ALTER DATABASE writer OWNER TO writer;

\connect writer

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: DATABASE writer; Type: ACL; Schema: -; Owner: writer
--

REVOKE CONNECT,TEMPORARY ON DATABASE writer FROM PUBLIC;
GRANT CONNECT ON DATABASE writer TO platform;


--
-- PostgreSQL database dump complete
--


--
-- PostgreSQL database cluster dump complete
--

